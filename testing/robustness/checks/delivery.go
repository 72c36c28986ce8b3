package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/replay"
	"dev.etcdj/testing/kit/replay/corpus"
	"dev.etcdj/testing/kit/verdict"
)

// deliveryCommand checks that every event arrives. It takes under a minute, and a slow machine passes too.
func deliveryCommand(o *options, args []string) error {
	if err := o.parse(args); err != nil {
		return err
	}
	checks, err := playDelivery(o)
	if err != nil {
		return verdict.Conclude([]verdict.Check{{Name: "the replay runs", Problem: err.Error()}})
	}
	return verdict.Conclude(checks)
}

func playDelivery(o *options) ([]verdict.Check, error) {
	const nodes, length = 500, 30 * time.Second
	// With a connection per idle kind, new members would spend much of the run on 900 TLS handshakes.
	config := replay.Config{Size: replay.SizeOf(nodes).WithPods(3000), PageSize: 1000, Drain: time.Minute, IdleClients: 4}
	config.Size.Events, o.server.Secure = 2000, true
	stage, err := o.openStage(3, &config)
	if err != nil {
		return nil, err
	}
	defer stage.Close()
	// The interval is rounded up, so that no third compaction is due just before the end.
	result, err := stage.Play("the replay", replay.Round{Rates: replay.SizeOf(nodes), Warmup: 5 * time.Second, Duration: length,
		CompactEvery: length/2 + 1, Restart: true, Behind: 5 * time.Second})
	if err != nil {
		return nil, err
	}
	return append(result.DeliveryChecks(), checkDoctor(stage.Cluster.Members[0].ClientURL)), nil
}

// checkDoctor looks only for the findings that the load causes. A busy machine causes others.
// The time that it asks about begins after the fill, in which a prefix does grow.
func checkDoctor(endpoint string) verdict.Check {
	const name = "doctor finds no culprit in a control plane's load"
	doctor := exec.Command(filepath.Join(root, "bin/etcdctl-j"), "doctor", "--since=15s", "--command-timeout=1m", "-w", "json", "--endpoints", endpoint)
	doctor.Stderr = os.Stderr
	// Any finding changes the exit status, so only the output counts.
	output, failure := doctor.Output()
	type entry struct{ Kind, Summary string }
	var report struct {
		Findings []entry
		History  struct {
			Members []string
			Entries []entry
		}
	}
	if err := json.Unmarshal(output, &report); err != nil || len(report.History.Members) == 0 {
		return verdict.Check{Name: name, Problem: fmt.Sprintf("it prints no history (%v): %s", failure, output)}
	}
	found := slices.DeleteFunc(slices.Concat(report.Findings, report.History.Entries), func(e entry) bool {
		return !slices.Contains([]string{"hot-key", "frequent-writes", "growth", "repeated-lists"}, e.Kind)
	})
	return verdict.Must(name, len(found) == 0, "it finds %v", found)
}

// openStage starts the members and fills them as Kubernetes 1.38 would. It sets the form and the corpus of the config.
func (o *options) openStage(members int, config *replay.Config) (stage *replay.Stage, err error) {
	if err := launch.CheckDisk(o.folder); err != nil {
		return nil, err
	}
	config.Form = replay.Kubernetes138
	if config.Corpus, err = corpus.Load(); err != nil {
		return nil, err
	}
	if stage, err = replay.StartStage(o.server, members, o.basePort, o.dataDir()); err != nil {
		return nil, err
	}
	stage.Cluster.Keep = o.keep
	o.server.Say("filling the store")
	// Endpoints waits until the members agree on their leader.
	if _, err = stage.Cluster.Endpoints(); err == nil {
		err = stage.Fill(*config)
	}
	if err != nil {
		stage.Close()
		return nil, err
	}
	return stage, nil
}
