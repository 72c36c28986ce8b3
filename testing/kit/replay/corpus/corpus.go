// Package corpus holds objects as a real kube-apiserver stored them, and makes varied copies of them.
//
// Read in this order: corpus, template, record, manifests. `testing/bench/run corpus` writes
// objects.tar.gz again.
package corpus

import (
	"archive/tar"
	"bytes"
	"compress/flate"
	"compress/gzip"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"strings"
)

// The archive has one entry per stored version, named KIND/OBJECT/VERSION, oldest version first.
//
//go:embed objects.tar.gz
var archive []byte

// Object is one Kubernetes object with the versions that its life left in etcd.
type Object struct {
	name     string
	Versions []*Template
}

// Corpus has the objects of each kind.
type Corpus struct {
	Pods, Nodes, Leases, Events []*Object
}

// Load reads the corpus that is compiled into the program.
func Load() (*Corpus, error) {
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, fmt.Errorf("corpus: %w", err)
	}
	c := &Corpus{}
	kinds := map[string]*[]*Object{"pod": &c.Pods, "node": &c.Nodes, "lease": &c.Leases, "event": &c.Events}
	entries := tar.NewReader(unzipped)
	for {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			return c, nil
		}
		if err != nil {
			return nil, fmt.Errorf("corpus: %w", err)
		}
		stored, err := io.ReadAll(entries)
		path := strings.Split(header.Name, "/")
		if err != nil || len(path) != 3 || kinds[path[0]] == nil {
			return nil, fmt.Errorf("corpus: cannot read the entry %q", header.Name)
		}
		objects := kinds[path[0]]
		if path[2] == "0" {
			*objects = append(*objects, &Object{name: path[1]})
		}
		object := (*objects)[len(*objects)-1]
		object.Versions = append(object.Versions, newTemplate(stored, object.name))
	}
}

// fatParts is how many objects of 10 KB make one of 50 KB.
const fatParts = 5

// Fat returns a corpus whose pods and nodes are five times as large. Each joins five different
// objects, so that it does not compress better than its parts allow.
func (c *Corpus) Fat() *Corpus {
	return &Corpus{Pods: joined(c.Pods), Nodes: joined(c.Nodes), Leases: c.Leases, Events: c.Events}
}

func joined(objects []*Object) (fat []*Object) {
	for i, first := range objects {
		object := &Object{name: first.name}
		for version := range first.Versions {
			template := &Template{}
			for part := range fatParts {
				template.join(objects[(i+part)%len(objects)].Versions[version])
			}
			object.Versions = append(object.Versions, template)
		}
		fat = append(fat, object)
	}
	return fat
}

// Encrypted returns a corpus whose values are random bytes of the same length.
func (c *Corpus) Encrypted() *Corpus {
	return c.opaque(func(stored []byte) []byte { return stored })
}

// Compressed returns a corpus whose values are random bytes, as many as deflate makes of the original.
// The store cannot tell them from deflated values, and the generator spends no CPU on compression.
func (c *Corpus) Compressed() *Corpus {
	deflater, _ := flate.NewWriter(nil, flate.BestSpeed) // it fails only for an unknown level
	return c.opaque(func(stored []byte) []byte {
		var deflated bytes.Buffer
		deflater.Reset(&deflated)
		deflater.Write(stored)
		deflater.Close()
		return deflated.Bytes()
	})
}

func (c *Corpus) opaque(transform func([]byte) []byte) *Corpus {
	all := func(objects []*Object) (result []*Object) {
		for _, o := range objects {
			object := &Object{name: o.name}
			for _, version := range o.Versions {
				object.Versions = append(object.Versions, &Template{stored: transform(version.stored), opaque: true})
			}
			result = append(result, object)
		}
		return result
	}
	return &Corpus{Pods: all(c.Pods), Nodes: all(c.Nodes), Leases: all(c.Leases), Events: all(c.Events)}
}

// Name is the name of the copy with this number. Different numbers below 14 million give different names.
func (o *Object) Name(number uint64) string {
	name := []byte(o.name)
	writeSuffix(name[len(name)-suffixLength:], number)
	return string(name)
}
