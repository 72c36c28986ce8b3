package controlplane

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const requestTimeout = 20 * time.Second

// resource is one kind of object in the namespace "default".
type resource struct{ group, name string }

var (
	deployments = resource{"/apis/apps/v1", "deployments"}
	replicaSets = resource{"/apis/apps/v1", "replicasets"}
	pods        = resource{"/api/v1", "pods"}
	configMaps  = resource{"/api/v1", "configmaps"}
)

func (r resource) path() string       { return r.group + "/namespaces/default/" + r.name }
func (r resource) etcdPrefix() string { return "/registry/" + r.name + "/default/" }

// fields is a JSON object in a request.
type fields = map[string]any

// object has the fields that the checks read, of any kind of object or list.
type object struct {
	Metadata struct {
		Name              string
		ResourceVersion   int64 `json:",string"`
		Generation        int64
		Labels            map[string]string
		DeletionTimestamp string
	}
	Spec struct {
		Replicas int
		Template struct{ Spec podSpec }
		podSpec
	}
	Status struct {
		ObservedGeneration                           int64
		Replicas, UpdatedReplicas, AvailableReplicas int
		Phase                                        string
	}
	Data  map[string]string
	Items []object
}

type podSpec struct {
	NodeName   string
	Containers []struct{ Image string }
}

func (s podSpec) image() string {
	if len(s.Containers) == 0 {
		return ""
	}
	return s.Containers[0].Image
}

// statusError is a response of the API server that is not a success.
type statusError struct {
	Code    int
	Message string
}

func (e statusError) Error() string { return fmt.Sprintf("status %d: %s", e.Code, e.Message) }

func hasStatus(err error, code int) bool {
	var status statusError
	return errors.As(err, &status) && status.Code == code
}

// api sends requests, and checks that no consistent read is older than what was seen before it began.
type api struct {
	client   *http.Client
	token    string
	wentBack *violations

	reads, failedReads, writes, failedWrites atomic.Int64

	mutex sync.Mutex
	// newest is the highest resourceVersion in any response or event.
	newest int64
	// newestOf is the same for each Deployment, by its name.
	newestOf map[string]int64
}

func newAPI(c credentials, wentBack *violations) *api {
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: c.roots}, ForceAttemptHTTP2: true, DisableCompression: true}
	return &api{client: &http.Client{Transport: transport}, token: c.token, wentBack: wentBack, newestOf: map[string]int64{}}
}

// open returns the body of a successful response.
func (a *api) open(ctx context.Context, method, path string, body any) (io.ReadCloser, error) {
	var encoded []byte
	if body != nil {
		var err error
		if encoded, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, apiURL+path, bytes.NewReader(encoded))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+a.token)
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/json-patch+json")
	}
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= 300 {
		defer response.Body.Close()
		text, _ := io.ReadAll(io.LimitReader(response.Body, 2000))
		return nil, fmt.Errorf("%s %s: %w", method, path, statusError{response.StatusCode, string(text)})
	}
	return response.Body, nil
}

func (a *api) send(ctx context.Context, method, path string, body any) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := a.open(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	defer response.Close()
	return io.ReadAll(response)
}

// write sends a request that changes an object. After an error, the change may still happen.
func (a *api) write(ctx context.Context, method, path string, body any) error {
	response, err := a.send(ctx, method, path, body)
	if err != nil {
		a.failedWrites.Add(1)
		return err
	}
	a.writes.Add(1)
	// The response to a delete is a Status, which has no resourceVersion.
	if method == "DELETE" {
		return nil
	}
	var written object
	if err := json.Unmarshal(response, &written); err != nil {
		return err
	}
	a.saw(written)
	return nil
}

// ensure creates an object, and tries until it exists. It reports whether an attempt failed: such an
// attempt may still create the object at any later time.
func (a *api) ensure(ctx context.Context, path string, body fields) (retried bool, err error) {
	err = retry(ctx, func() error {
		err := a.write(ctx, "POST", path, body)
		retried = retried || err != nil
		if hasStatus(err, http.StatusConflict) {
			return nil
		}
		return err
	})
	return retried, err
}

// list reads all objects of a resource consistently. The API server serves that from its cache.
func (a *api) list(ctx context.Context, r resource) (object, error) {
	return a.read(ctx, r.path(), a.newestVersion())
}

// getDeployment reads one Deployment consistently.
func (a *api) getDeployment(ctx context.Context, name string) (object, error) {
	a.mutex.Lock()
	floor := a.newestOf[name]
	a.mutex.Unlock()
	return a.read(ctx, deployments.path()+"/"+name, floor)
}

func (a *api) read(ctx context.Context, path string, floor int64) (result object, err error) {
	response, err := a.send(ctx, "GET", path, nil)
	if err == nil {
		err = json.Unmarshal(response, &result)
	}
	if err != nil {
		a.failedReads.Add(1)
		return result, err
	}
	a.reads.Add(1)
	if version := result.Metadata.ResourceVersion; version < floor {
		a.wentBack.add("GET %s returned resourceVersion %d after %d was seen", path, version, floor)
	}
	a.saw(result)
	return result, nil
}

// saw raises the resourceVersion that later reads must reach.
func (a *api) saw(o object) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.newest = max(a.newest, o.Metadata.ResourceVersion)
	if _, isDeployment := o.Metadata.Labels[stepLabel]; isDeployment {
		a.newestOf[o.Metadata.Name] = max(a.newestOf[o.Metadata.Name], o.Metadata.ResourceVersion)
	}
}

func (a *api) newestVersion() int64 {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.newest
}
