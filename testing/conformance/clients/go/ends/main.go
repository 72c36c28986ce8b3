// Command ends terminates each member of a running cluster in turn, as an operator does, while
// watches without a leader requirement are open and writers write:
//
//	ends ENDPOINTS CLUSTER_COMMAND [ROUNDS [HOW]]
//
// "CLUSTER_COMMAND terminate N" ends member N with SIGTERM, "CLUSTER_COMMAND restart N" starts it
// again; HOW may be kill instead of terminate. Each watch must see a key that is put after each
// end. Prints one line per check and the longest time without an acknowledged put around each end;
// ends with the counts and 1 when a check failed.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	watchesPerMember = 10
	writers          = 4
	pause            = 2 * time.Millisecond // between the puts of a writer
	patience         = time.Minute
)

// settled is how long the writers are watched after each end.
var settled = map[string]time.Duration{"terminate": time.Second, "kill": 4 * time.Second}

var passed, failed int

func check(name string, right bool, found any) {
	if right {
		passed++
		fmt.Println("ok", name)
	} else {
		failed++
		fmt.Printf("FAILED %s: %v\n", name, found)
	}
}

func must(err error) {
	if err != nil {
		check("to go on", false, err)
		end()
	}
}

func end() {
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	os.Exit(min(failed, 1))
}

// tlsConfig is nil unless CLIENTS_TLS names a folder with certificates.
func tlsConfig() *tls.Config {
	folder := os.Getenv("CLIENTS_TLS")
	if folder == "" {
		return nil
	}
	ca, err := os.ReadFile(folder + "/ca.pem")
	must(err)
	own, err := tls.LoadX509KeyPair(folder+"/client.pem", folder+"/client.key")
	must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}}
}

// connect prefers the first of the endpoints and knows the others.
func connect(endpoints []string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, TLS: tlsConfig(), DialTimeout: patience, Logger: zap.NewNop()})
	must(err)
	return client
}

// watcher counts the marks it has seen, until its channel closes.
type watcher struct {
	marks atomic.Int64
	ended atomic.Value
}

func (w *watcher) run(events clientv3.WatchChan) {
	for answer := range events {
		w.marks.Add(int64(len(answer.Events)))
		if err := answer.Err(); err != nil {
			w.ended.Store(err.Error())
		}
	}
	w.ended.CompareAndSwap(nil, "closed")
}

// gaps keeps the longest time between two acknowledged puts of anybody.
type gaps struct {
	sync.Mutex
	last    time.Time
	longest time.Duration
}

func (g *gaps) acknowledged() {
	g.Lock()
	defer g.Unlock()
	now := time.Now()
	g.longest = max(g.longest, now.Sub(g.last))
	g.last = now
}

func (g *gaps) take() time.Duration {
	g.Lock()
	defer g.Unlock()
	longest := max(g.longest, time.Since(g.last))
	g.longest = 0
	return longest
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "ends ENDPOINTS CLUSTER_COMMAND [ROUNDS]")
		os.Exit(2)
	}
	endpoints := strings.Split(os.Args[1], ",")
	rounds := 10
	if len(os.Args) > 3 {
		var err error
		rounds, err = strconv.Atoi(os.Args[3])
		must(err)
	}
	how := "terminate"
	if len(os.Args) > 4 {
		how = os.Args[4]
	}
	time.AfterFunc(time.Duration(rounds+1)*5*time.Minute, func() { must(fmt.Errorf("it takes too long")) })
	ctx := context.Background()
	client := connect(endpoints)

	var watchers []*watcher
	for n := range endpoints {
		rotated := slices.Concat(endpoints[n:], endpoints[:n])
		for range watchesPerMember {
			w := &watcher{}
			watchers = append(watchers, w)
			// The first answer says that the watch stands.
			events := connect(rotated).Watch(ctx, "mark", clientv3.WithCreatedNotify())
			<-events
			go w.run(events)
		}
	}
	acks := &gaps{last: time.Now()}
	var refused atomic.Int64
	for n := range writers {
		writer := connect(slices.Concat(endpoints[n%len(endpoints):], endpoints[:n%len(endpoints)]))
		go func() {
			for ; ; time.Sleep(pause) {
				call, cancel := context.WithTimeout(ctx, 10*time.Second)
				if _, err := writer.Put(call, fmt.Sprint("w", n), "v"); err == nil {
					acks.acknowledged()
				} else {
					refused.Add(1)
				}
				cancel()
			}
		}()
	}
	time.Sleep(3 * time.Second)

	var led, followed []time.Duration
	marks := int64(0)
	for round := 1; round <= rounds; round++ {
		for n := range endpoints {
			leads := leads(ctx, client, endpoints[n])
			acks.take()
			control(how, n+1)
			time.Sleep(settled[how])
			gap := acks.take()
			if leads {
				led = append(led, gap)
			} else {
				followed = append(followed, gap)
			}
			marks++
			put(ctx, client)
			marked := time.Now()
			missing := missing(watchers, marks)
			check(fmt.Sprintf("round %d, m%d ends (leader: %v, writers' gap %v, watchers' delay %v)", round, n+1, leads,
				gap.Round(time.Millisecond), time.Since(marked).Round(time.Millisecond)), len(missing) == 0, missing)
			control("restart", n+1)
			time.Sleep(time.Second)
		}
	}
	fmt.Println("writers' gap when the leader ends:", summary(led))
	fmt.Println("writers' gap when a follower ends:", summary(followed))
	fmt.Println("puts that failed:", refused.Load())
	end()
}

func leads(ctx context.Context, client *clientv3.Client, endpoint string) bool {
	status, err := client.Status(ctx, endpoint)
	must(err)
	return status.Leader == status.Header.MemberId
}

func put(ctx context.Context, client *clientv3.Client) {
	var err error
	for stop := time.Now().Add(patience); time.Now().Before(stop); time.Sleep(50 * time.Millisecond) {
		if _, err = client.Put(ctx, "mark", "v"); err == nil {
			return
		}
	}
	must(err)
}

// missing waits until all watchers have seen so many marks and tells what became of the others.
// Behind Traefik, a watch resumes only after the read timeout of 30 s.
func missing(watchers []*watcher, marks int64) (late []string) {
	for stop := time.Now().Add(patience); time.Now().Before(stop); time.Sleep(20 * time.Millisecond) {
		late = nil
		for i, w := range watchers {
			if w.marks.Load() < marks {
				late = append(late, fmt.Sprintf("watch %d: %v", i, w.ended.Load()))
			}
		}
		if late == nil {
			return nil
		}
	}
	return late
}

func control(what string, n int) {
	command := append(strings.Fields(os.Args[2]), what, strconv.Itoa(n))
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		must(fmt.Errorf("%v: %w: %s", command, err, out))
	}
}

func summary(all []time.Duration) string {
	if len(all) == 0 {
		return "none"
	}
	slices.Sort(all)
	return fmt.Sprintf("median %v, worst %v, %d times", all[len(all)/2].Round(time.Millisecond),
		all[len(all)-1].Round(time.Millisecond), len(all))
}
