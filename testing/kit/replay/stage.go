package replay

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"dev.etcdj/testing/kit/launch"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Stage is a running cluster with a control plane, on which a suite plays several rounds.
type Stage struct {
	Cluster *launch.Cluster
	Plane   *ControlPlane // nil until Fill
	// URLs are those that the API servers use, in the order of the members.
	URLs []string
}

// StartStage starts a cluster with the flags of a control plane's store. A secure side gets mutual TLS.
func StartStage(side launch.Side, members, basePort int, dir string) (s *Stage, err error) {
	// The generator shares the cores with the servers, so it spends memory to collect less often.
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(4 << 30)
	// kubeadm sets the same interval.
	side.Flags, side.Quota = slices.Concat(side.Flags, []string{"--watch-progress-notify-interval", "5s"}), 64<<30
	if side.Secure {
		if side.PKI, err = launch.NewCertificate(dir + "-pki"); err != nil {
			return nil, err
		}
	}
	s = &Stage{}
	if s.Cluster, err = launch.StartCluster(side, members, basePort, dir); err != nil {
		os.RemoveAll(dir + "-pki")
		return nil, err
	}
	for _, m := range s.Cluster.Members {
		url := m.ClientURL
		if side.Secure {
			url = m.SecureURL
		}
		s.URLs = append(s.URLs, url)
	}
	return s, nil
}

// Fill connects the API servers and fills the store. It sets the endpoints and the TLS of the config.
func (s *Stage) Fill(config Config) (err error) {
	if config.Endpoints = s.URLs; s.Cluster.Side.Secure {
		config.TLS = s.Cluster.Side.PKI.Client
	}
	if s.Plane, err = Open(context.Background(), config); err != nil {
		return errors.Join(s.Cluster.Exited(), err)
	}
	return nil
}

// Close ends the API servers and the members.
func (s *Stage) Close() {
	if s.Plane != nil {
		s.Plane.Close()
	}
	s.Cluster.Stop()
	os.RemoveAll(s.Cluster.Dir + "-pki")
}

// Play also fails if a member has exited. The round needs no Measure.
func (s *Stage) Play(name string, round Round) (*Result, error) {
	if round.Measure == nil {
		round.Measure = func() func() { return func() {} }
	}
	r, err := s.Plane.Play(context.Background(), round)
	if err = errors.Join(s.Cluster.Exited(), err); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return r, nil
}

// WarmUp is a round with the rates of this many nodes, and with three compactions.
func WarmUp(nodes int, length time.Duration) Round {
	return Round{Rates: SizeOf(nodes), Duration: length, CompactEvery: length/3 + 1}
}

// TidyLimit is how long a busy cluster may take to clean up after a round.
const TidyLimit = 5 * time.Minute

// Tidy deletes the prefix, if there is one, and waits for a compaction of all history. The next
// round then finds the store as the last one did.
func (s *Stage) Tidy(prefix string) error {
	ctx, cancel := context.WithTimeout(context.Background(), TidyLimit)
	defer cancel()
	client := s.Plane.Client()
	for {
		// The put makes a new revision, and a member compacts to each revision only once.
		ops := []clientv3.Op{clientv3.OpPut("compact_rev_key", "")}
		if prefix != "" {
			ops = append(ops, clientv3.OpDelete(prefix, clientv3.WithPrefix()))
		}
		response, err := client.Txn(ctx).Then(ops...).Commit()
		if err == nil {
			_, err = client.Compact(ctx, response.Header.Revision, clientv3.WithCompactPhysical())
		}
		if err == nil {
			return nil
		}
		if failure := errors.Join(ctx.Err(), s.Cluster.Exited()); failure != nil {
			return fmt.Errorf("cannot clean up after a round: %w", errors.Join(err, failure))
		}
		// A member may still be busy with what a neighbour has sent.
		time.Sleep(time.Second)
	}
}
