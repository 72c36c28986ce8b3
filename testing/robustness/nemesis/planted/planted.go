// Package planted holds faults that could be in the product, to show that the nemesis finds them.
// Each is a small edit of one source file, and changes nothing that clients see while the cluster
// is healthy.
package planted

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"dev.etcdj/testing/robustness/nemesis/history"
)

// Fault is an edit of the product, and the check that must find it.
type Fault struct {
	Name        string
	Description string
	// Check is the name of the result that must fail with history.ErrViolation.
	Check string
	// Trigger is the kind of fault that makes it show, as --faults names it.
	Trigger string
	// LeaseReads is true if the members need --enable-lease-read.
	LeaseReads bool

	// file is relative to the checkout, and contains original exactly once.
	file, original, replacement string
}

// Faults lists the planted faults.
var Faults = []Fault{
	{
		Name:        "stale-read",
		Description: "a member that knows no leader serves a linearizable read from its own store",
		Check:       history.Linearizable,
		Trigger:     "partition",
		file:        "core/src/main/java/dev/etcdj/core/consensus/read/LinearizableReads.java",
		original:    "if (isSingleMemberLeader()) {",
		replacement: "if (isSingleMemberLeader() || (raft.view().leader() == 0 && appliedTerm.getAsLong() != 0)) {",
	},
	{
		Name:        "commit-without-quorum",
		Description: "a leader commits an entry that only its own log holds",
		Check:       history.NoLostWrite,
		Trigger:     "partition",
		file:        "raft/src/main/java/dev/etcdj/raft/Leadership.java",
		original:    "long quorum = tracker.committed();",
		replacement: "long quorum = tracker.get(id) == null ? tracker.committed() : tracker.get(id).match();",
	},
	{
		Name:        "resend",
		Description: "a member sends a POST to its peer again after the connection broke",
		Check:       history.AppliedOnce,
		Trigger:     "peer-reset",
		file:        "server/src/main/java/dev/etcdj/server/transport/peer/PeerClient.java",
		original:    "boolean mayResend = isRepeatable() ||",
		replacement: "boolean mayResend = true ||",
	},
	{
		Name:        "endless-lease",
		Description: "a leader serves lease reads without looking at its clock",
		Check:       history.Linearizable,
		Trigger:     "depose",
		LeaseReads:  true,
		file:        "raft/src/main/java/dev/etcdj/raft/LeaderLease.java",
		original:    "now() < tracker.committed(promiseEnds)",
		replacement: "0 < tracker.committed(promiseEnds)",
	},
}

// Find returns the fault with that name.
func Find(name string) (Fault, error) {
	var names []string
	for _, fault := range Faults {
		if fault.Name == name {
			return fault, nil
		}
		names = append(names, fault.Name)
	}
	return Fault{}, fmt.Errorf("no planted fault is named %q: choose one of %s", name, strings.Join(names, ", "))
}

// compile prints the JVM's class path, with the edited class before the checkout's build.
const compile = `set -eu
ROOT=$1
. "$ROOT/bin/lib/jdk.sh"
. "$ROOT/bin/lib/build.sh"
take_jdk25
build server proto raft wal mvcc core >&2
"$JDK/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -proc:none -nowarn -implicit:none -encoding UTF-8 \
  -cp "$classpath" -d "$2" "$3" >&2
printf %s "$2:$classpath"`

// The JVM takes the last class path that it is given. A start cache would hold the original class.
const launch = `#!/usr/bin/env bash
export ETCDJ_START_CACHE=off ETCDJ_JAVA_OPTIONS="${ETCDJ_JAVA_OPTIONS:-} "%s
exec %s "$@"
`

// Build compiles the edited file into folder, and returns a script to start in place of the
// checkout's bin/etcd-j. The checkout's sources and classes stay as they are.
func (f Fault) Build(ctx context.Context, checkout, folder string) (launcher string, err error) {
	if checkout, err = filepath.Abs(checkout); err != nil {
		return "", err
	}
	if folder, err = filepath.Abs(folder); err != nil {
		return "", err
	}
	edited, err := f.edit(checkout)
	if err != nil {
		return "", err
	}
	classes, source := filepath.Join(folder, "classes"), filepath.Join(folder, filepath.Base(f.file))
	if err := os.MkdirAll(classes, 0o755); err != nil {
		return "", err
	}
	if err := os.WriteFile(source, []byte(edited), 0o644); err != nil {
		return "", err
	}
	var messages strings.Builder
	command := exec.CommandContext(ctx, "bash", "-c", compile, "compile", checkout, classes, source)
	command.Stderr = &messages
	classPath, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("compiling the planted fault %s: %w\n%s", f.Name, err, &messages)
	}
	options := filepath.Join(folder, "jvm.options")
	if err := os.WriteFile(options, fmt.Appendf(nil, "-cp %q\n", classPath), 0o644); err != nil {
		return "", err
	}
	launcher = filepath.Join(folder, "etcd-j")
	script := fmt.Appendf(nil, launch, shellQuote("@"+options), shellQuote(filepath.Join(checkout, "bin", "etcd-j")))
	return launcher, os.WriteFile(launcher, script, 0o755)
}

func (f Fault) edit(checkout string) (string, error) {
	source, err := os.ReadFile(filepath.Join(checkout, f.file))
	if err != nil {
		return "", err
	}
	if count := strings.Count(string(source), f.original); count != 1 {
		return "", fmt.Errorf("the planted fault %s needs %q once in %s, and found it %d times", f.Name, f.original, f.file, count)
	}
	return strings.Replace(string(source), f.original, f.replacement, 1), nil
}

func shellQuote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
