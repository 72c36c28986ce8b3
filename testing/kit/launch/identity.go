// Package launch starts the members of a test cluster, of etcd or of etcd-j, and issues their certificates.
//
//	cluster, err := launch.StartCluster(launch.Side{Name: "etcd-j", Command: []string{"bin/etcd-j"}}, 3, 26000, dir)
//	defer cluster.Stop()
//	cluster.Members[0].Kill()
//
// A suite that needs other addresses, or another program for each member, calls Identity.Start.
//
// Read in this order: cluster, member, identity, process, pki.
package launch

import (
	"cmp"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
)

// Identity is the part of a member that outlasts its processes.
type Identity struct{ Name, DataDir, ClientURL, PeerURL string }

// Options describe one start of a member.
type Options struct {
	// Command is the program with its first arguments. A script must exec the server, so that signals reach it.
	Command []string
	// Cluster is the initial cluster, which includes the member.
	Cluster []Identity
	// Existing makes a member without data join a running cluster.
	Existing bool
	// ListenAlso has client URLs that the member does not advertise.
	ListenAlso []string
	// ProxiedURL is where the member listens for peers, if a proxy has its peer URL.
	ProxiedURL string
	// Certificate, if it is not nil, is for mutual TLS on all https URLs.
	Certificate *Certificate
	// Flags come last, so they override the others. Env adds to this process's environment.
	Flags, Env []string
	// Dir is the working directory; empty for that of this process.
	Dir string
	// Log is the file for the output; empty for the data directory's name with ".log".
	Log string
	// Stdout, if it is not nil, gets the standard output instead of the log.
	Stdout *os.File
	// OwnSession starts a session. Where Linux shares the CPU among sessions, a member that starts then takes less from the others.
	OwnSession bool
}

// Start starts a process of the member. It does not wait until the member serves.
func (id Identity) Start(o Options) (*Process, error) {
	state := "new"
	if o.Existing {
		state = "existing"
	}
	flags := append(id.Flags(o.Cluster), "--initial-cluster-state="+state,
		"--listen-peer-urls="+cmp.Or(o.ProxiedURL, id.PeerURL), "--advertise-client-urls="+id.ClientURL,
		"--listen-client-urls="+strings.Join(append([]string{id.ClientURL}, o.ListenAlso...), ","))
	if c := o.Certificate; c != nil {
		for _, prefix := range []string{"--", "--peer-"} {
			flags = append(flags, prefix+"cert-file="+c.CertFile, prefix+"key-file="+c.KeyFile,
				prefix+"trusted-ca-file="+c.CAFile, prefix+"client-cert-auth")
		}
	}
	command := exec.Command(o.Command[0], slices.Concat(o.Command[1:], flags, o.Flags)...)
	command.Dir, command.Env = o.Dir, append(os.Environ(), o.Env...)
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: o.OwnSession}
	if o.Stdout != nil {
		command.Stdout = o.Stdout
	}
	return Start(command, cmp.Or(o.Log, id.DataDir+".log"))
}

// Flags returns the flags that a restore of the member and its start have in common.
func (id Identity) Flags(cluster []Identity) []string {
	var peers []string
	for _, peer := range cluster {
		peers = append(peers, peer.Name+"="+peer.PeerURL)
	}
	return []string{"--name=" + id.Name, "--data-dir=" + id.DataDir,
		"--initial-advertise-peer-urls=" + id.PeerURL, "--initial-cluster=" + strings.Join(peers, ",")}
}
