package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay/corpus"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// corpusCommand records the replay's values from a kube-apiserver that stores in real etcd.
func corpusCommand(args []string) error {
	flags := flag.NewFlagSet("testing/bench/run corpus", flag.ExitOnError)
	program := flags.String("apiserver", "kube-apiserver", "the kube-apiserver `program`")
	out := flags.String("out", "testing/kit/replay/corpus/objects.tar.gz", "`file` to write")
	basePort := flags.Int("base-port", 26000, "first of the three ports used")
	flags.Parse(args)
	etcd := os.Getenv("ETCDJ_BENCH_ETCD")
	if etcd == "" {
		return errors.New("no command for etcd: start the bench by testing/bench/run")
	}

	dir, err := os.MkdirTemp("", "etcd-j-corpus")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	pki, err := launch.NewCertificate(dir)
	if err != nil {
		return err
	}
	cluster, err := launch.StartCluster(Side{Name: theirs, Command: []string{etcd}}, 1, *basePort, filepath.Join(dir, "data"))
	if err != nil {
		return err
	}
	defer cluster.Stop()
	member := cluster.Members[0]
	store, err := clientv3.NewFromURL(member.ClientURL)
	if err != nil {
		return err
	}
	defer store.Close()

	process, err := launch.StartAPIServer(*program, dir, *basePort+2, pki,
		"--etcd-servers", member.ClientURL, "--disable-admission-plugins", "ServiceAccount")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	go func() {
		process.Wait()
		cancel()
	}()
	defer launch.Kill(process)

	server := corpus.APIServer{URL: member.SecureURL, Store: store,
		HTTP: &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: pki.Client}}}
	for !isReady(server) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s did not become ready: %s", *program, process.LogTail())
		case <-time.After(250 * time.Millisecond):
		}
	}
	var archive bytes.Buffer
	if err := corpus.Record(ctx, server, &archive); err != nil {
		return err
	}
	return os.WriteFile(*out, archive.Bytes(), 0o644)
}

func isReady(server corpus.APIServer) bool {
	response, err := server.HTTP.Get(server.URL + "/readyz")
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}
