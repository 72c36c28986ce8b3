// Checks runs the suites that check etcd-j's correctness under generated load. README.md describes them.
//
// A suite is a function in the table below. It parses its flags with options, starts members with the
// package launch, and prints its checks with the package verdict. delivery.go is the shortest example.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
)

var suites = []struct {
	name, about string
	run         func(o *options, args []string) error
}{
	{"delivery", "every event of a Kubernetes control plane's load arrives", deliveryCommand},
	{"ordinary", "etcd-j serves generated work that etcd serves, under a memory limit", ordinaryCommand},
	{"swap", "the members of an etcd cluster become etcd-j's, and go back", swapCommand},
	{"disaster", "all members are killed, and restored from the continuous backup", disasterCommand},
}

// root is the checkout.
var root = os.Getenv("ETCDJ_CHECKS_ROOT")

func main() {
	usage := "usage: testing/robustness/checks/run SUITE [flags]\n\n"
	for _, suite := range suites {
		if root != "" && len(os.Args) > 1 && os.Args[1] == suite.name {
			verdict.Exit(suite.run(newOptions(suite.name), os.Args[2:]))
		}
		usage += fmt.Sprintf("  %-9s %s\n", suite.name, suite.about)
	}
	fmt.Fprintln(os.Stderr, usage+"\nEach suite lists its flags with --help.")
	if len(os.Args) != 2 || os.Args[1] != "--help" {
		os.Exit(2)
	}
}

// options are the flags that all suites have. A suite adds its own before it calls parse.
type options struct {
	flags    *flag.FlagSet
	server   launch.Side
	folder   string
	basePort int
	keep     bool
}

func newOptions(suite string) *options {
	return &options{flags: flag.NewFlagSet("testing/robustness/checks/run "+suite, flag.ExitOnError)}
}

func (o *options) parse(args []string) (err error) {
	command := o.flags.String("us", filepath.Join(root, "bin/etcd-j"), "`command` that starts etcd-j; a script must exec the JVM")
	o.flags.StringVar(&o.folder, "folder", filepath.Join(os.TempDir(), "etcd-j-checks"), "where the members keep their data and logs")
	o.flags.IntVar(&o.basePort, "base-port", 26000, "first of the ports used, which are at most 20")
	o.flags.BoolVar(&o.keep, "keep", false, "leave the last members' data and logs in the folder")
	o.flags.Parse(args)
	o.server = launch.Side{Name: "etcd-j", Command: strings.Fields(*command)}
	switch {
	case o.flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", o.flags.Arg(0))
	case len(o.server.Command) == 0:
		return errors.New("--us must name a command")
	}
	o.folder, err = filepath.Abs(o.folder)
	return err
}

// dataDir depends on the ports, so that runs at the same time do not delete each other's data.
func (o *options) dataDir() string { return filepath.Join(o.folder, fmt.Sprint("data-", o.basePort)) }

// buildEtcd returns the folder with the programs of this version of etcd.
func buildEtcd(version string) (string, error) {
	build := exec.Command(filepath.Join(root, "testing/kit/oracle/build"), version)
	build.Stderr = os.Stderr
	folder, err := build.Output()
	if err != nil {
		return "", fmt.Errorf("cannot build etcd %s: %w", version, err)
	}
	return strings.TrimSpace(string(folder)), nil
}
