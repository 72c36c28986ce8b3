package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"dev.etcdj/testing/bench/replay"
	"dev.etcdj/testing/bench/swap"
	"dev.etcdj/testing/launch"
)

// swapCommand swaps the members of real etcd clusters for etcd-j and back. It does not judge speed.
func swapCommand(args []string) error {
	flags := flag.NewFlagSet("testing/bench/run swap", flag.ExitOnError)
	versions := flags.String("from", "3.7,3.6,3.5", "the `versions` of etcd, one run for each")
	short := flags.Bool("short", false, "one leader for each mixed state, and no repeated stages")
	writes := flags.Int("writes", 0, "writes of the load, 20 a second, that each leader must acknowledge (default 100, or 10 with --short)")
	server := flags.String("us", os.Getenv("ETCDJ_BENCH_US"), "`command` that starts etcd-j; a script must exec the JVM")
	tool := flags.String("etcdutl-j", os.Getenv("ETCDJ_BENCH_TOOL"), "`command` that starts etcdutl-j")
	apiServer := flags.String("apiserver", "kube-apiserver", "the kube-apiserver `program`; its checks are skipped if it is not found")
	folder := flags.String("folder", filepath.Join(os.TempDir(), "etcd-j-bench"), "where the members keep their data and logs")
	basePort := flags.Int("base-port", 26000, "first of the nine ports used")
	keep := flags.Bool("keep", false, "leave data and logs in the folder, as after a failure")
	flags.Parse(args)
	oracle := os.Getenv("ETCDJ_BENCH_ORACLE")
	switch {
	case flags.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case oracle == "" || *server == "" || *tool == "":
		return errors.New("no commands for etcd and etcd-j: start the bench by testing/bench/run")
	case *writes < 0:
		return errors.New("--writes must be positive")
	case *writes == 0 && *short:
		*writes = 10
	case *writes == 0:
		*writes = 100
	}
	for version := range strings.SplitSeq(*versions, ",") {
		if !slices.Contains([]string{"3.5", "3.6", "3.7"}, version) {
			return fmt.Errorf("--from: %q is not 3.5, 3.6 or 3.7", version)
		}
	}
	skipped := ""
	program, err := exec.LookPath(*apiServer)
	if err != nil {
		fmt.Println("skipped:", err)
		program, skipped = "", ", 1 skipped"
	}

	passed, failed := 0, 0
	for version := range strings.SplitSeq(*versions, ",") {
		build := exec.Command(oracle, version)
		build.Stderr = os.Stderr
		etcdDir, err := build.Output()
		if err != nil {
			return fmt.Errorf("cannot build etcd %s: %w", version, err)
		}
		dir := filepath.Join(*folder, fmt.Sprintf("swap-%d-%s", *basePort, version))
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		pki, err := launch.NewCertificate(dir)
		if err != nil {
			return err
		}
		failedBefore := failed
		swap.Run(swap.Config{Version: version, EtcdDir: strings.TrimSpace(string(etcdDir)),
			Server: strings.Fields(*server), Tool: strings.Fields(*tool), APIServer: program, Dir: dir, BasePort: *basePort,
			Certificate: pki, Short: *short, Writes: *writes, Notes: os.Stdout,
			Report: func(c replay.Check) {
				if c.Problem == "" {
					passed++
					fmt.Printf("ok %s: %s\n", version, c.Name)
				} else {
					failed++
					fmt.Printf("FAILED %s: %s: %s\n", version, c.Name, describe(c))
				}
			}})
		if *keep || failed > failedBefore {
			fmt.Println("data and logs are in", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	fmt.Printf("%d passed, %d failed%s\n", passed, failed, skipped)
	if failed > 0 {
		return errReported
	}
	return nil
}
