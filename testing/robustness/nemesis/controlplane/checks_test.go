package controlplane

// Each check is given the responses of a correct API server and of a faulty one.

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"testing"
)

// responses answers each request by the last element of its path.
type responses map[string]string

func (r responses) RoundTrip(request *http.Request) (*http.Response, error) {
	body, found := r[path.Base(request.URL.Path)]
	response := &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}
	if !found {
		response.StatusCode = http.StatusNotFound
	}
	return response, nil
}

func testAPI(t *testing.T, r responses) *api {
	a := newAPI(credentials{}, &violations{logf: t.Logf})
	a.client.Transport = r
	return a
}

func expect(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestConvergence(t *testing.T) {
	d := &deployment{name: "app", seed: 1, acknowledged: 1, attempted: 1}
	replicas, image := d.spec(1)
	stored := fmt.Sprintf(`{"metadata":{"name":"app","generation":2,"labels":{"step":"1"}},
		"spec":{"replicas":%[1]d,"template":{"spec":{"containers":[{"image":%[2]q}]}}},
		"status":{"observedGeneration":2,"replicas":%[1]d,"updatedReplicas":%[1]d,"availableReplicas":%[1]d}}`, replicas, image)
	pod := fmt.Sprintf(`{"metadata":{"labels":{"app":"app"}},
		"spec":{"nodeName":"n","containers":[{"image":%q}]},"status":{"phase":"Running"}}`, image)
	list := `{"items":[` + strings.Repeat(pod+",", replicas-1) + pod + `]}`

	for _, c := range []struct{ name, old, new, notConverged, lost string }{
		{"converged", "", "", "", ""},
		{"old generation", `"observedGeneration":2`, `"observedGeneration":1`, "in generation 2", ""},
		{"pending pod", "Running", "Pending", "is Pending", ""},
		{"extra pod", `"items":[`, `"items":[` + pod + ",", "off by +1", ""},
		{"pod of an old template", `"n","containers":[{"image":"`, `"n","containers":[{"image":"old`, "off by", ""},
		{"lost spec", `"step":"1"`, `"step":"0"`, "", "1 was acknowledged"},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := testAPI(t, responses{"app": strings.Replace(stored, c.old, c.new, 1), "pods": strings.Replace(list, c.old, c.new, 1)})
			r := newRollouts(a, 1, &violations{logf: t.Logf})
			r.all = []*deployment{d}
			expect(t, r.converged(t.Context()), c.notConverged)
			expect(t, r.lost.err(), c.lost)
		})
	}
}

func TestLedger(t *testing.T) {
	for names, want := range map[string]string{
		"kept": "", "kept unknown": "", "unknown": "kept was created", "kept gone": "gone was deleted",
	} {
		var items []string
		for name := range strings.FieldsSeq(names) {
			items = append(items, fmt.Sprintf(`{"metadata":{"name":%[1]q},"data":{"name":%[1]q}}`, name))
		}
		l := newLedger(testAPI(t, responses{"configmaps": `{"items":[` + strings.Join(items, ",") + `]}`}), &violations{logf: t.Logf})
		l.stored["kept"], l.inFlight = true, "unknown"
		expect(t, l.verify(t.Context()), "")
		expect(t, l.lost.err(), want)
	}
}

func TestStaleRead(t *testing.T) {
	r := responses{}
	a := testAPI(t, r)
	for _, c := range []struct{ version, want string }{{"7", ""}, {"7", ""}, {"6", "6 after 7"}} {
		r["pods"] = `{"metadata":{"resourceVersion":"` + c.version + `"}}`
		_, err := a.list(t.Context(), pods)
		expect(t, err, "")
		expect(t, a.wentBack.err(), c.want)
	}
}

func TestEventOrder(t *testing.T) {
	for _, c := range []struct{ eventType, version, want string }{
		{"MODIFIED", "8", ""}, {"BOOKMARK", "7", ""}, {"MODIFIED", "7", "7 after 7"}, {"BOOKMARK", "6", "6 after 7"},
	} {
		var o object
		expect(t, json.Unmarshal([]byte(`{"metadata":{"resourceVersion":"`+c.version+`"}}`), &o), "")
		w := &watch{resource: pods, state: state{7, map[string]int64{}}}
		expect(t, w.apply(c.eventType, o), c.want)
	}
}

func TestServerMetrics(t *testing.T) {
	const series = `apiserver_storage_consistency_checks_total{group="",resource="pods",status=%q} 2` + "\n"
	c := &cache{differs: &violations{logf: t.Logf}}
	c.readServerMetrics(fmt.Sprintf(series, "success") + fmt.Sprintf(series, "error"))
	expect(t, c.differs.err(), "")
	if c.serverChecks != 2 {
		t.Errorf("counted %d checks, want 2", c.serverChecks)
	}
	c.readServerMetrics(fmt.Sprintf(series, "failure"))
	expect(t, c.differs.err(), "failure")
}
