package hiccup

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The kinds of work. Clients.java uses the same names.
const (
	put             = "put"
	get             = "get"
	serializableGet = "serializable-get"
	grant           = "grant"
	renew           = "renew"
	lock            = "lock"
	session         = "session"
	// busyWatch requires a leader, as the watches of Kubernetes do. Its call waits for the next event.
	busyWatch = "busy-watch"
	// quietWatch has had no event since before the last compaction.
	quietWatch = "quiet-watch"
	// manyLeases are the cluster's Leases.
	manyLeases = "many leases"
)

var callKinds = []string{put, get, serializableGet, grant, renew, lock, busyWatch}

const (
	dataKey, busyKey, quietKey = "/hiccup/data", "/hiccup/busy", "/hiccup/quiet"
	// The members take turns to write busyKey, so it changes within slowCall while one of them is away.
	eventInterval = 250 * time.Millisecond
	// reopenPause follows the end of a watch or a session.
	reopenPause = 500 * time.Millisecond
	// grantedTTL and renewedTTL are in seconds. The second outlasts a play.
	grantedTTL, renewedTTL = 5, 300
	// startLimit is the time in which the clients must be served normally before a hiccup.
	startLimit   = 2 * time.Minute
	pollInterval = 250 * time.Millisecond
)

type caller interface {
	call(ctx context.Context, kind, argument string) error
}

// client is one library's client. It is closed when its load ends.
type client interface {
	caller
	// hold returns when the watch or the session has ended. progress reports an event, or that the session is open.
	hold(ctx context.Context, kind, argument string, progress func()) error
}

// Cluster is what a load needs of one cluster. The slices are in the order of the positions.
type Cluster struct {
	Name      string
	Endpoints []string
	// Members has a client of each member, for the calls that are not measured.
	Members []*clientv3.Client
	Leases  *Leases
	JVM     *JVM
	Logf    func(string, ...any)
}

// Load is the clients of one play on one cluster. Its methods may be called from any goroutine.
type Load struct {
	Cluster
	schedule  Schedule
	ctx       context.Context
	id        string
	renewed   clientv3.LeaseID
	goClients []*goClient

	mu sync.Mutex
	// The fields below are guarded by mu. The items have no measure.
	calls   map[Item]series
	streams map[Item]*stream
	isQuiet bool
}

// stream is a watch or a session, which is opened again when it ends.
type stream struct {
	isOpen  bool
	lastEnd time.Time
}

// Start starts the clients, which run until ctx ends. It returns when all of them are served normally.
func Start(ctx context.Context, c Cluster, s Schedule) (*Load, error) {
	l := &Load{Cluster: c, schedule: s, ctx: ctx, id: fmt.Sprint(c.Name, "-", time.Now().UnixMilli()),
		calls: map[Item]series{}, streams: map[Item]*stream{}}
	starting, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	lease, err := c.Members[Leader].Grant(starting, renewedTTL)
	if err != nil {
		return nil, err
	}
	l.renewed = lease.ID
	go l.writeEvents()
	for i, route := range []Route{allEndpoints, onlyLeader, onlyFollower, balanced} {
		for j, library := range []string{"Go", "Java"} {
			if err := l.startClient(Item{Library: library, Route: route}, 2*i+j); err != nil {
				return nil, err
			}
		}
	}
	for position, route := range []Route{Leader: onlyLeader, Follower: onlyFollower} {
		go l.makeCalls(jsonClient(c.Endpoints[position]), Item{Library: "JSON", Route: route}, jsonKinds, position)
	}
	for since := time.Now(); ; time.Sleep(pollInterval) {
		err := errors.Join(c.Leases.grantMissing(starting), l.CheckNormal(since))
		if err == nil {
			break
		}
		if starting.Err() != nil {
			return nil, fmt.Errorf("the clients are not served normally without a hiccup: %w", err)
		}
	}
	for _, g := range l.goClients {
		g.useAllEndpoints()
	}
	l.update(func() { l.isQuiet = true })
	return l, nil
}

// Compact compacts the history up to a revision after the quiet key's last event, which every watch has got by then.
func (l *Load) Compact() error {
	ctx, cancel := context.WithTimeout(l.ctx, callTimeout)
	defer cancel()
	time.Sleep(2 * eventInterval)
	response, err := l.Members[Leader].Put(ctx, dataKey, "")
	if err != nil {
		return err
	}
	time.Sleep(2 * eventInterval)
	_, err = l.Members[Leader].Compact(ctx, response.Header.Revision)
	return err
}

func (l *Load) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

// writeEvents writes the busy key. Until the load has started it writes the quiet key too, whose events
// show that its watches are open.
func (l *Load) writeEvents() {
	for turn := 0; l.ctx.Err() == nil; turn++ {
		keys := []string{busyKey}
		l.update(func() {
			if !l.isQuiet {
				keys = append(keys, quietKey)
			}
		})
		for _, key := range keys {
			go func() {
				ctx, cancel := context.WithTimeout(l.ctx, slowCall)
				defer cancel()
				l.Members[turn%Members].Put(ctx, key, "") // The watches notice a failure.
			}()
		}
		time.Sleep(eventInterval)
	}
}

func (l *Load) endpointsOf(route Route) ([]string, error) {
	home := l.schedule.home()
	switch route {
	case onlyLeader:
		return []string{l.Endpoints[Leader]}, nil
	case onlyFollower:
		return []string{l.Endpoints[Follower]}, nil
	case balanced:
		address, err := startBalancer(l.ctx, l.Endpoints, home)
		return []string{address}, err
	}
	return slices.Concat(l.Endpoints[home:], l.Endpoints[:home]), nil
}

func (l *Load) startClient(item Item, number int) error {
	endpoints, err := l.endpointsOf(item.Route)
	if err != nil {
		return err
	}
	var c client
	if item.Library == "Java" {
		c, err = l.JVM.openClient(l.ctx, fmt.Sprint(l.id, "-", number), endpoints)
	} else {
		var g *goClient
		g, err = openGoClient(l.ctx, endpoints)
		c, l.goClients = g, append(l.goClients, g)
	}
	if err != nil {
		return err
	}
	for kind, argument := range map[string]string{session: fmt.Sprint(l.schedule.SessionTTL), busyWatch: busyKey, quietWatch: quietKey} {
		item.Work = kind
		s := &stream{}
		l.update(func() { l.streams[item] = s })
		go l.hold(c, item, argument, s)
	}
	go l.makeCalls(c, item, callKinds, number)
	return nil
}

func (l *Load) hold(c client, item Item, argument string, s *stream) {
	progress := func() {
		l.update(func() {
			s.isOpen = true
			waits := l.calls[item]
			for i := len(waits) - 1; i >= 0 && waits[i].isOpen(); i-- {
				waits[i].ended = time.Now()
			}
		})
	}
	for ; l.ctx.Err() == nil; time.Sleep(reopenPause) {
		err := c.hold(l.ctx, item.Work, argument, progress)
		l.update(func() {
			if s.isOpen {
				s.isOpen, s.lastEnd = false, time.Now()
				l.logProblem(item, "%v", err)
			}
		})
	}
}

// makeCalls starts one call of each kind in every interval, whether or not the earlier ones have ended.
// Their order varies, or a client that takes its endpoints in turn would send one kind to one member.
func (l *Load) makeCalls(c caller, item Item, kinds []string, number int) {
	random := rand.New(rand.NewPCG(uint64(l.schedule.Seed), uint64(number)))
	ticks := time.NewTicker(callInterval / time.Duration(len(kinds)))
	defer ticks.Stop()
	for turn := 0; l.ctx.Err() == nil; turn++ {
		arguments := map[string]string{put: dataKey, get: dataKey, serializableGet: dataKey, grant: fmt.Sprint(grantedTTL),
			renew: fmt.Sprint(int64(l.renewed)), lock: fmt.Sprint("/hiccup/locks/", l.id, "-", number, "-", turn)}
		for _, i := range random.Perm(len(kinds)) {
			<-ticks.C
			item.Work = kinds[i]
			go l.makeCall(c, item, arguments[item.Work])
		}
	}
}

func (l *Load) makeCall(c caller, item Item, argument string) {
	var position int
	l.update(func() {
		position = len(l.calls[item])
		l.calls[item] = append(l.calls[item], call{began: time.Now()})
	})
	if item.Work == busyWatch {
		return
	}
	err := c.call(l.ctx, item.Work, argument)
	l.update(func() {
		made := &l.calls[item][position]
		if made.ended, made.failed = time.Now(), err != nil; made.isAbnormal(made.ended) {
			l.logProblem(item, "took %.1f s, error %v", made.ended.Sub(made.began).Seconds(), err)
		}
	})
}

func (l *Load) logProblem(item Item, format string, values ...any) {
	if l.ctx.Err() == nil {
		l.Logf("%v: %s", item, fmt.Sprintf(format, values...))
	}
}

// CheckNormal names some work that has not become normal since the moment.
func (l *Load) CheckNormal(moment time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for item, s := range l.streams {
		// Nothing shows that a quiet watch is open again.
		if !s.isOpen && !(l.isQuiet && item.Work == quietWatch) {
			return fmt.Errorf("%v is not open", item)
		}
	}
	for item, calls := range l.calls {
		if !calls.recoveryAfter(moment, now).isNormal || calls.hangs(now) {
			return fmt.Errorf("%v is slow or fails", item)
		}
	}
	if _, late := l.Leases.count(); late > 0 {
		return fmt.Errorf("%d keepalives are late", late)
	}
	return nil
}

// Costs returns what the hiccups between start and end have cost so far.
func (l *Load) Costs(start, end time.Time) Costs {
	l.mu.Lock()
	defer l.mu.Unlock()
	lost, _ := l.Leases.count()
	costs, now := Costs{{"Go", onlyFollower, manyLeases, lostLeases}: float64(lost)}, time.Now()
	for item, calls := range l.calls {
		calls.addTo(costs, item, start, end, now)
	}
	for item, s := range l.streams {
		if item.Measure = endedWatches; item.Work == session {
			item.Measure = lostLeases
		}
		if costs[item] = 0; s.lastEnd.After(start) {
			costs[item] = 1
		}
	}
	return costs
}
