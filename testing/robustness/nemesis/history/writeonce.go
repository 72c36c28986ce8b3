package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"dev.etcdj/testing/robustness/nemesis/check"
)

const (
	// Each key under oncePrefix is put by one request. There are too many of them for the record and the
	// watchers, so an audit checks and deletes them after each round of faults.
	oncePrefix  = "/once/"
	onceTimeout = 2 * time.Second
	// maxOnceInFlight limits the puts of one burst to one member. A put that would exceed it is left out.
	maxOnceInFlight = 32
)

func onceKey(number int64) string { return fmt.Sprintf("%s%012d", oncePrefix, number) }

// onceLedger has the puts of write-once keys, and what the audits have found.
type onceLedger struct {
	findings
	// unseen has the puts whose keys no audit has seen. One that has failed may still take effect.
	unseen                  map[string]operation
	acknowledged, uncertain int
}

// WriteOnce puts write-once keys in the background, through each member in turn. The rate is in keys a second.
func (r *Recorder) WriteOnce(rate int, duration time.Duration) {
	members := r.clients[:len(r.config.Endpoints)]
	interval, start := time.Second/time.Duration(rate), time.Now()
	for i, client := range members {
		r.bursts.Go(func() {
			var puts errgroup.Group
			puts.SetLimit(maxOnceInFlight)
			for due := time.Duration(i) * interval; due < duration; due += time.Duration(len(members)) * interval {
				time.Sleep(due - time.Since(start))
				puts.TryGo(func() error {
					key := onceKey(r.values.Add(1))
					o := r.perform(client, operation{Kind: kindPut, Key: key, Puts: []string{key}}, onceTimeout)
					r.update(func(*record) { r.once.unseen[key] = o })
					return nil
				})
			}
			puts.Wait()
		})
	}
}

// AuditWriteOnce checks and deletes the write-once keys, and returns the result of all audits so far. It
// needs a healthy cluster, and must not run beside a call of WriteOnce.
func (r *Recorder) AuditWriteOnce(ctx context.Context) check.Result {
	r.bursts.Wait()
	// A delete that takes effect late must not reach the keys of the next audit.
	client, upToNow := r.anyMember().Client, clientv3.WithRange(onceKey(r.values.Add(1)))
	response, err := doUntilAnswered(ctx, client, clientv3.OpGet(oncePrefix, upToNow))
	if err == nil {
		r.once.audit(toKeyValues(response.Get().Kvs))
		_, err = doUntilAnswered(ctx, client, clientv3.OpDelete(oncePrefix, upToNow))
	}
	if err != nil {
		r.once.fail("the audit failed: %v", err)
	}
	return r.once.verdict()
}

func (l *onceLedger) audit(stored []keyValue) {
	for _, kv := range stored {
		o, expected := l.unseen[kv.Key]
		delete(l.unseen, kv.Key)
		switch {
		case !expected:
			l.violation("%s was written again at revision %d, after an audit had deleted it", kv.Key, kv.Mod)
		case kv.Version != 1:
			l.violation("%v was applied %d times, from revision %d to %d", o, kv.Version, kv.Create, kv.Mod)
		case o.Outcome == unknown:
			l.uncertain++
		case o.Revision != kv.Mod:
			l.violation("%v was applied at revision %d", o, kv.Mod)
		default:
			l.acknowledged++
		}
	}
	for key, o := range l.unseen {
		if o.Outcome == acknowledged {
			l.violation("%v is lost", o)
			delete(l.unseen, key)
		}
	}
}

func (l *onceLedger) verdict() check.Result {
	f := findings{l.violations, slices.Clone(l.errors)}
	f.atLeast(1, l.acknowledged, "acknowledged puts")
	return f.result(AppliedOnce, "%d acknowledged puts and %d of unknown outcome are at version 1; %d failed without effect",
		l.acknowledged, l.uncertain, len(l.unseen))
}
