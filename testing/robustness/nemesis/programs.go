package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// programs are the paths of what a run starts. A path that the run does not need is empty.
type programs struct {
	Server, Release string
	// Etcd is the program of the etcd members of a mixed cluster, and of the clusters that hiccups compare with.
	Etcd string
	// Utility is etcdutl-j or etcdutl.
	Utility string
	// FakeTime is libfaketime.
	FakeTime string
	// Kubernetes is the folder of the control plane's programs.
	Kubernetes, Kwok string
}

// findPrograms builds or fetches what is missing. That cannot wait, because a run has no network.
func findPrograms(o *options) (*programs, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("the nemesis must run as root, to make namespaces and mount file systems")
	}
	p := &programs{}
	needed := map[string]string{"ip": "iproute2", "ss": "iproute2", "nsenter": "util-linux", "nft": "nftables"}
	if o.includes(slowDisk) || o.includes(stalledDisk) || o.comparesHiccups() {
		needed["strace"] = "strace"
	}
	var missing []error
	for program, debian := range needed {
		if _, err := exec.LookPath(program); err != nil {
			missing = append(missing, fmt.Errorf("%s not found: install the package %s", program, debian))
		}
	}
	if o.includes(clockJump) {
		found, _ := filepath.Glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
		if len(found) == 0 {
			missing = append(missing, errors.New("libfaketimeMT.so.1 not found: install the package libfaketime"))
		} else {
			p.FakeTime = found[0]
		}
	}
	if len(missing) > 0 {
		return nil, errors.Join(missing...)
	}
	find := p.findOurs
	if o.server == realEtcd {
		find = p.findEtcd
	}
	if o.comparesHiccups() {
		find = p.findContestants
	}
	if err := find(o); err != nil || o.noControlPlane {
		return p, err
	}
	paths, err := printedBy(filepath.Join(o.root, "testing/robustness/nemesis/controlplane/fetch"))
	p.Kubernetes, p.Kwok, _ = strings.Cut(paths, "\n")
	return p, err
}

func (p *programs) findEtcd(o *options) error {
	build := filepath.Join(o.root, "testing/kit/oracle/build")
	folder, err := printedBy(build)
	p.Server, p.Utility = filepath.Join(folder, "etcd"), filepath.Join(folder, "etcdutl")
	if err == nil && o.includes(upgrade) {
		folder, err = printedBy(build, "3.6")
		p.Release = filepath.Join(folder, "etcd")
	}
	return err
}

func (p *programs) findOurs(o *options) error {
	p.Server, p.Utility = filepath.Join(o.server, "bin/etcd-j"), filepath.Join(o.server, "bin/etcdutl-j")
	// A launcher builds its module if that is out of date.
	for _, launcher := range []string{p.Server, p.Utility} {
		if _, err := printedBy(launcher, "--help"); err != nil {
			return err
		}
	}
	if o.etcdMembers > 0 {
		folder, err := printedBy(filepath.Join(o.root, "testing/kit/oracle/build"))
		if err != nil {
			return err
		}
		p.Etcd = filepath.Join(folder, "etcd")
	}
	if !o.includes(upgrade) {
		return nil
	}
	return p.findRelease(o)
}

// findContestants leaves out the release if etcd is under test, unless the options name one.
func (p *programs) findContestants(o *options) error {
	folder, err := printedBy(filepath.Join(o.root, "testing/kit/oracle/build"))
	if err != nil {
		return err
	}
	p.Etcd = filepath.Join(folder, "etcd")
	p.Server = p.Etcd
	launchers := []string{filepath.Join(o.root, "bin/etcdctl-j")}
	if o.server != realEtcd {
		p.Server = filepath.Join(o.server, "bin/etcd-j")
		launchers = append(launchers, p.Server, filepath.Join(o.server, "bin/etcdctl-j"))
	}
	for _, launcher := range slices.Compact(slices.Sorted(slices.Values(launchers))) {
		if _, err := printedBy(launcher, "--help"); err != nil {
			return err
		}
	}
	if o.release == noRelease || o.release == "" && o.server == realEtcd {
		return nil
	}
	return p.findRelease(o)
}

func (p *programs) findRelease(o *options) error {
	release := o.release
	if release == "" {
		var err error
		if release, err = printedBy(filepath.Join(o.root, ".ci/tools/release")); err != nil {
			return err
		}
	}
	p.Release = filepath.Join(release, "bin/etcd-j")
	_, err := os.Stat(p.Release)
	return err
}

func printedBy(program string, arguments ...string) (string, error) {
	command := exec.Command(program, arguments...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", program, err)
	}
	return strings.TrimSpace(string(output)), nil
}
