package replay

import (
	"context"
	"time"
)

// leaders each renew a key under /registry/leases/kube-system/.
var leaders = []string{"kube-controller-manager", "kube-scheduler"}

// A leader pauses for renewEvery after each attempt, gives an attempt renewTimeout, and exits after
// 10 s without success.
const (
	renewEvery   = 2 * time.Second
	renewTimeout = 5 * time.Second
)

func (r *run) newLeaderLeases() (all []*object) {
	for i, name := range leaders {
		o := newObject(r.Corpus, leases, uint64(r.Size.Nodes+i))
		o.key = prefixes[leases] + "kube-system/" + name
		all = append(all, o)
	}
	return all
}

// renewals renews one leader's key until the load ends. Kubernetes reserves seats for leader
// election, so a renewal does not wait for the API server's other requests.
func (r *run) renewals(ctx context.Context, leader int) {
	nodeLeases := len(r.objects[leases]) - len(leaders)
	// The first API server is the one that restarts.
	q := request{verb: update, object: r.objects[leases][nodeLeases+leader], server: r.servers[1+leader%(len(r.servers)-1)]}
	end, renewed := r.Warmup+r.Duration, time.Duration(0)
	first := renewEvery * time.Duration(leader+1) / time.Duration(len(leaders)+1)
	for q.due = first; q.due < end && r.sleepUntil(ctx, q.due); q.due = r.now() + renewEvery {
		q.sequence = uint64(time.Now().UnixNano())
		renewing, cancel := context.WithTimeout(ctx, renewTimeout)
		_, err := r.change(renewing, q, q.object.appendValue(nil, 0, q.sequence))
		cancel()
		r.note(&r.result.Renewals, err)
		if err == nil {
			r.noteRenewalGap(r.now() - renewed)
			renewed = r.now()
		}
	}
	r.sleepUntil(ctx, end)
	r.noteRenewalGap(r.now() - renewed)
}

func (r *run) noteRenewalGap(gap time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.RenewalGap = max(r.result.RenewalGap, gap)
}
