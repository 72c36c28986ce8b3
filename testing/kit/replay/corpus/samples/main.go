// Command samples writes varied copies of the corpus into files, to compare compressors with.
//
//	go run ./corpus/samples FOLDER
//
// FOLDER/train has all kinds, and FOLDER/pod, node, lease and event have one each. Their objects are
// not among those of train, so that a dictionary is tested on objects that it has not seen.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"

	"dev.etcdj/testing/kit/replay/corpus"
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: samples FOLDER")
	}
	c, err := corpus.Load()
	if err != nil {
		log.Fatal(err)
	}
	for _, kind := range []struct {
		name     string
		objects  []*corpus.Object
		training int // in the proportions of the replay's writes
	}{{"pod", c.Pods, 175}, {"node", c.Nodes, 4}, {"lease", c.Leases, 125}, {"event", c.Events, 75}} {
		half := len(kind.objects) / 2
		write("train", kind.name, kind.objects[:half], 0, kind.training)
		write(kind.name, kind.name, kind.objects[half:], 100_000, 1000)
	}
}

func write(folder, kind string, objects []*corpus.Object, first, count int) {
	folder = filepath.Join(os.Args[1], folder)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		log.Fatal(err)
	}
	for i := range count {
		versions := objects[i%len(objects)].Versions
		number := uint64(first + i)
		template := versions[(i+i/len(objects))%len(versions)]
		value := template.Append(nil, corpus.Copy{Number: number, Namespace: number / 3000, Write: number})
		if err := os.WriteFile(filepath.Join(folder, fmt.Sprint(kind, "-", i)), value, 0o644); err != nil {
			log.Fatal(err)
		}
	}
}
