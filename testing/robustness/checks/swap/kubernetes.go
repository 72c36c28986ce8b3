package swap

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"dev.etcdj/testing/kit/launch"
)

// apiServer is a real kube-apiserver that stores in the cluster. It is never restarted.
type apiServer struct {
	process *launch.Process
	url     string
	http    *http.Client
	created []string
	watched sync.Map // the names that a watch has delivered
}

const configMaps = "/api/v1/namespaces/default/configmaps"

type named struct{ Metadata struct{ Name string } }

// startAPIServer returns at once. Its watch runs until the context is cancelled.
func (c *cluster) startAPIServer(ctx context.Context) (*apiServer, error) {
	port := c.BasePort + 8
	// The replay has the default prefix, and the run itself compacts.
	p, err := launch.StartAPIServer(c.APIServer, c.Dir, port, c.Certificate, "--etcd-servers", strings.Join(c.voterURLs(), ","),
		"--etcd-prefix", "/kubernetes", "--etcd-compaction-interval", "0",
		"--etcd-cafile", c.CAFile, "--etcd-certfile", c.CertFile, "--etcd-keyfile", c.KeyFile)
	if err != nil {
		return nil, err
	}
	s := &apiServer{process: p, url: fmt.Sprint("https://127.0.0.1:", port), http: c.http}
	go func() {
		for sleep(ctx, 200*time.Millisecond) {
			s.watch(ctx)
		}
	}()
	return s, nil
}

func (s *apiServer) close() { launch.Kill(s.process) }

// watch follows the ConfigMaps from the API server's cache, until the API server ends the watch.
func (s *apiServer) watch(ctx context.Context) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+configMaps+"?watch=1&resourceVersion=0", nil)
	if err != nil {
		return
	}
	response, err := s.http.Do(request)
	if err != nil {
		return
	}
	defer response.Body.Close()
	for events := json.NewDecoder(response.Body); ; {
		var event struct{ Object named }
		if events.Decode(&event) != nil {
			return
		}
		s.watched.Store(event.Object.Metadata.Name, true)
	}
}

func (s *apiServer) call(ctx context.Context, method, path, body string, statuses ...int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, s.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	return fetch(s.http, request, statuses...)
}

// check creates one more object, and finds all objects so far in a list and in the watch.
func (s *apiServer) check() error {
	name := fmt.Sprint("step-", len(s.created))
	s.created = append(s.created, name)
	return eventually(func(ctx context.Context) error {
		if _, err := s.call(ctx, http.MethodGet, "/readyz", "", http.StatusOK); err != nil {
			return err
		}
		// A conflict is the object of an earlier attempt.
		if _, err := s.call(ctx, http.MethodPost, configMaps, `{"metadata":{"name":"`+name+`"}}`, http.StatusCreated, http.StatusConflict); err != nil {
			return err
		}
		body, err := s.call(ctx, http.MethodGet, configMaps, "", http.StatusOK)
		if err != nil {
			return err
		}
		var list struct{ Items []named }
		if err := json.Unmarshal(body, &list); err != nil {
			return err
		}
		if len(list.Items) != len(s.created) {
			return fmt.Errorf("the API server lists %v, expected %v", list.Items, s.created)
		}
		if _, ok := s.watched.Load(name); !ok {
			return fmt.Errorf("the API server's watch has not delivered %s", name)
		}
		return nil
	}, s.process)
}
