package corpus

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// How many different objects the corpus has. Each node has a lease, and each pod an event.
const (
	podCount  = 100
	nodeCount = 20
)

// APIServer is a running kube-apiserver and the etcd that it stores in.
type APIServer struct {
	URL   string
	HTTP  *http.Client
	Store clientv3.KV
}

// recorder sends requests and archives what they store. After the first error it does nothing.
type recorder struct {
	APIServer
	ctx      context.Context
	archive  *tar.Writer
	versions map[string]int
	err      error
}

// Record takes objects through their lives, as Kubernetes' controllers, scheduler and kubelets do,
// and writes each stored version to the archive.
func Record(ctx context.Context, server APIServer, out io.Writer) error {
	zipped, err := gzip.NewWriterLevel(out, gzip.BestCompression)
	if err != nil {
		return err
	}
	r := &recorder{APIServer: server, ctx: ctx, archive: tar.NewWriter(zipped), versions: map[string]int{}}
	m := manifests{rand.New(rand.NewPCG(1, 2))}
	r.send("POST", "/api/v1/namespaces", "kubectl-create", object{"metadata": object{"name": Namespace(0)}})
	var nodes []string
	for range nodeCount {
		nodes = append(nodes, r.node(m))
	}
	for i := range podCount {
		r.pod(m, nodes[i%len(nodes)])
	}
	if r.err != nil {
		return r.err
	}
	if err := r.archive.Close(); err != nil {
		return err
	}
	return zipped.Close()
}

func (r *recorder) node(m manifests) string {
	name := "pool-" + m.word() + "-" + m.hex(8) + "-" + m.suffix()
	path := "/api/v1/nodes/" + name
	r.send("POST", "/api/v1/nodes", "kubelet", m.node(name))
	r.send("PATCH", path, "kube-controller-manager", object{"spec": object{"podCIDR": "10.244.0.0/24"},
		"metadata": object{"annotations": object{"node.alpha.kubernetes.io/ttl": "60"}}})
	r.send("PATCH", path+"/status", "node-problem-detector",
		object{"status": object{"conditions": m.nodeConditions("KernelDeadlock", "ReadonlyFilesystem")}})
	r.send("PATCH", path+"/status", "kubelet", m.nodeStatus(name))
	r.keep("node", name, "/registry/minions/"+name)
	r.send("POST", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", "kubelet", m.lease(name))
	r.keep("lease", name, "/registry/leases/kube-node-lease/"+name)
	return name
}

// pod records six versions: created, bound, three of its status, and marked for deletion.
func (r *recorder) pod(m manifests, node string) {
	app := m.word() + "-" + m.word()
	name := app + "-" + m.hex(10) + "-" + m.suffix()
	namespace := "/api/v1/namespaces/" + Namespace(0)
	path := namespace + "/pods/" + name
	step := func(method, path, manager string, body object) {
		r.send(method, path, manager, body)
		r.keep("pod", name, "/registry/pods/"+Namespace(0)+"/"+name)
	}
	pod, containers := m.pod(app, name)
	step("POST", namespace+"/pods", "kube-controller-manager", pod)
	step("POST", path+"/binding", "kube-scheduler",
		object{"metadata": object{"name": name}, "target": object{"kind": "Node", "name": node}})
	step("PATCH", path+"/status", "kubelet", m.podStatus(containers, false))
	step("PATCH", path+"/status", "calico", object{"metadata": object{"annotations": object{
		"cni.projectcalico.org/containerID": m.uid(), "cni.projectcalico.org/podIP": m.address() + "/32"}}})
	step("PATCH", path+"/status", "kubelet", m.podStatus(containers, true))
	step("DELETE", path, "kube-controller-manager", object{})

	event := name + "." + m.hex(11) + m.suffix()
	r.send("POST", namespace+"/events", "kubelet", m.event(event, name, node, containers[0]))
	r.keep("event", event, "/registry/events/"+Namespace(0)+"/"+event)
}

func (r *recorder) send(method, path, manager string, body object) {
	if r.err == nil {
		r.err = r.request(method, path, manager, body)
	}
}

func (r *recorder) request(method, path, manager string, body object) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(r.ctx, method, r.URL+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", manager) // the API server names the field manager after it
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	response, err := r.HTTP.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err = io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= 300 {
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return err
}

func (r *recorder) keep(kind, name, key string) {
	if r.err != nil {
		return
	}
	var found *clientv3.GetResponse
	if found, r.err = r.Store.Get(r.ctx, key); r.err != nil {
		return
	}
	if len(found.Kvs) == 0 {
		r.err = fmt.Errorf("the API server did not store %s", key)
		return
	}
	stored := found.Kvs[0].Value
	header := &tar.Header{Name: fmt.Sprintf("%s/%s/%d", kind, name, r.versions[key]), Mode: 0o644, Size: int64(len(stored))}
	r.versions[key]++
	if r.err = r.archive.WriteHeader(header); r.err == nil {
		_, r.err = r.archive.Write(stored)
	}
}
