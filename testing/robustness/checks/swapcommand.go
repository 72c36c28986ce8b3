package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
	"dev.etcdj/testing/robustness/checks/swap"
)

// swapCommand swaps the members of real etcd clusters for etcd-j and back. It does not judge speed.
func swapCommand(o *options, args []string) error {
	flags := o.flags
	versions := flags.String("from", "3.7,3.6,3.5", "the `versions` of etcd, one run for each")
	short := flags.Bool("short", false, "one leader for each mixed state, and no repeated stages")
	writes := flags.Int("writes", 0, "writes of the load, 20 a second, that each leader must acknowledge (default 100, or 10 with --short)")
	tool := flags.String("etcdutl-j", filepath.Join(root, "bin/etcdutl-j"), "`command` that starts etcdutl-j")
	apiServer := flags.String("apiserver", "kube-apiserver", "the kube-apiserver `program`; its checks are skipped if it is not found")
	switch err := o.parse(args); {
	case err != nil:
		return err
	case strings.TrimSpace(*tool) == "":
		return errors.New("--etcdutl-j must name a command")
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
		etcdDir, err := buildEtcd(version)
		if err != nil {
			return err
		}
		dir := filepath.Join(o.folder, fmt.Sprintf("swap-%d-%s", o.basePort, version))
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		pki, err := launch.NewCertificate(dir)
		if err != nil {
			return err
		}
		failedBefore := failed
		swap.Run(swap.Config{Version: version, EtcdDir: etcdDir,
			Server: o.server.Command, Tool: strings.Fields(*tool), APIServer: program, Dir: dir, BasePort: o.basePort,
			Certificate: pki, Short: *short, Writes: *writes, Notes: os.Stdout,
			Report: func(c verdict.Check) {
				if c.Name = version + ": " + c.Name; c.Print() {
					passed++
				} else {
					failed++
				}
			}})
		if o.keep || failed > failedBefore {
			fmt.Println("data and logs are in", dir)
		} else if err := os.RemoveAll(dir); err != nil {
			return err
		}
	}
	fmt.Printf("%d passed, %d failed%s\n", passed, failed, skipped)
	if failed > 0 {
		return verdict.ErrReported
	}
	return nil
}
