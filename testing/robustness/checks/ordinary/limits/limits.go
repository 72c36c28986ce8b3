// Package limits takes each size, depth and count that a client controls to its limit, on three members with 512 MiB.
//
// It has no case for a single RPC. The members' reflection service lists the RPCs, their descriptors give the
// dimensions of a request, and a search finds the edge of each dimension: the largest request that is served.
// The manual lists the limits.
//
// Read in this order: limits, manual, requests, answers, edges, crowds, stored, cluster, recovery.
package limits

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/launch"
	"dev.etcdj/testing/kit/verdict"
)

// Options describe a run.
type Options struct {
	// Root is the checkout whose manual states the limits.
	Root   string
	Server launch.Side
	// Utl is the path of etcdutl-j.
	Utl      string
	Dir      string
	BasePort int
	Keep     bool
	// Long runs the whole cross product.
	Long bool
	// Only selects checks by their names.
	Only *regexp.Regexp
}

type run struct {
	Options
	*manual
	*cluster
	rpcs []*rpc
	// edges has what the searches have found for each kind of dimension, the latest first.
	edges map[kind][]int
	// fatal has the families of checks in which a member has stopped.
	fatal  map[string]bool
	turn   int
	checks []verdict.Check
	// err ends the run, because there is no cluster.
	err error
}

// Run returns an error only if it cannot go on. It repairs the cluster after a check that has stopped a member.
func Run(o Options) ([]verdict.Check, error) {
	m, err := readManual(o.Root)
	if err != nil {
		return nil, err
	}
	r := &run{Options: o, manual: m, edges: m.statedEdges(), fatal: map[string]bool{}}
	if r.cluster, err = startCluster(o); err != nil {
		return nil, err
	}
	defer func() { r.stop() }()
	if r.rpcs, err = listRPCs(r.conns[0]); err != nil {
		return nil, err
	}
	r.note(fmt.Sprintf("the samples of %d RPCs are served", len(r.rpcs)), time.Now(), r.samples())
	// The backup's own RPCs take snapshots, after which a restore would replay no log.
	r.alone(func(p *rpc) bool { return p.Parent().Name() != "Backup" })
	r.recover("the single requests")
	r.alone(func(p *rpc) bool { return p.Parent().Name() == "Backup" })
	r.crowds()
	r.storedLimits()
	r.recover("all checks")
	return r.checks, r.err
}

// check runs do, and then requires that the members serve. A family has the checks that one fault would fail
// alike. When one of them has stopped a member, the others are left out, because each repair takes long.
func (r *run) check(name, family string, do func() error) {
	if r.err != nil || r.fatal[family] || !r.Only.MatchString(name) {
		return
	}
	began := time.Now()
	err := do()
	if down := r.serves(); down != nil {
		err, r.fatal[family] = down, true
		r.err = r.repair()
	}
	r.note(name, began, err)
}

// note reports failed and slow checks at once.
func (r *run) note(name string, began time.Time, err error) {
	check := verdict.Check{Name: name}
	if err != nil {
		check.Problem = fmt.Sprintf("%.900s", strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if took := time.Since(began); err != nil || took > time.Second {
		fmt.Fprintf(os.Stderr, "%5.1f s  %s  %s\n", took.Seconds(), name, check.Problem)
	}
	r.checks = append(r.checks, check)
}

// repair starts the members that have exited. If that does not help, it starts a new cluster.
func (r *run) repair() error {
	r.regainQuorum()
	if r.startExited() == nil && r.serves() == nil {
		return nil
	}
	r.stop()
	fresh, err := startCluster(r.Options)
	if err != nil {
		return errors.Join(errors.New("cannot replace the cluster"), err)
	}
	r.cluster = fresh
	return nil
}

func (r *run) rpc(name string) *rpc {
	return r.rpcs[slices.IndexFunc(r.rpcs, func(p *rpc) bool { return p.String() == name })]
}

// roles returns both roles in the long form. The short form takes turns.
func (r *run) roles() []role {
	if r.Long {
		return bothRoles
	}
	r.turn++
	return bothRoles[r.turn%2:][:1]
}
