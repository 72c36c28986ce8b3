package limits

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// storedLimit is a row of the table of limits in sizing.md.
type storedLimit struct {
	name string
	// reach goes to the limit, and stays there until the context ends. It returns the most that was
	// served, in the unit of the row's figure, and the error that more has got.
	reach func(r *run, ctx context.Context, via role, stated bounds) (served int, refused error)
	// walk says that all RPCs are then tried on what is stored.
	walk bool
	// long leaves it to the long form, because it takes much time.
	long bool
	// text is part of the error, if that does not name the limit.
	text string
}

var storedLimits = []storedLimit{
	{name: "watchers", reach: (*run).watchers, walk: true},
	{name: "connections", reach: (*run).connections, long: true, text: "the connection is closed"},
	{name: "metadata", reach: (*run).usersAndRoles, walk: true},
	{name: "lease_keys", reach: (*run).leaseKeys, walk: true},
	{name: "read", reach: (*run).sortedRead},
	{name: "write_result", reach: (*run).writeResult},
	{name: "revision", reach: (*run).deletion, long: true},
	// This one is last, because it changes a flag.
	{name: "request size", reach: (*run).requestSize, text: "request is too large"},
}

func (r *run) storedLimits() {
	for _, limit := range storedLimits {
		if limit.long && !r.Long {
			continue
		}
		for _, via := range r.roles() {
			ctx, leave := context.WithCancel(context.Background())
			reached := false
			r.check(fmt.Sprintf("the limit %s, through %s", limit.name, via), limit.name, func() error {
				stated := r.rows[limit.name]
				served, refused := limit.reach(r, ctx, via, stated)
				reached = true
				switch {
				case refused == nil:
					return fmt.Errorf("nothing refuses %d", served)
				case !strings.Contains(refused.Error(), cmp.Or(limit.text, fmt.Sprintf("limit %q", limit.name))) || served < stated.least:
					return fmt.Errorf("after %d, where at least %d must be served: %w", served, stated.least, refused)
				}
				return (*rpc).misanswered(nil, refused)
			})
			if reached && limit.walk {
				r.walkStored("at the limit " + limit.name)
			}
			leave()
			if reached && r.Long {
				r.recover(fmt.Sprintf("the limit %s, through %s", limit.name, via))
			}
		}
	}
}

// walkStored sends each sample that changes nothing. The variant with the largest response then comes in crowds.
func (r *run) walkStored(where string) {
	const calls = 200
	modes := []mode{unread, atOnce}
	if r.Long {
		modes = append(modes, abandoned, withoutQuorum)
	}
	for _, p := range r.rpcs {
		if p.variants[0].proposes || !p.repeatable {
			continue
		}
		largest, largestBytes := p.variants[0], 0
		for _, via := range r.roles() {
			r.check(fmt.Sprintf("%s %s, alone, through %s", p, where, via), p.String()+where, func() (problem error) {
				for _, q := range p.variants {
					if q.minor {
						continue
					}
					size, err := r.call(r.conn(via), q)
					if size > largestBytes {
						largest, largestBytes = q, size
					}
					if err != nil && (refusalOf(err) == nil || p.misanswered(err) != nil) {
						problem = cmp.Or(problem, fmt.Errorf("the sample%s: %w", q.about, err))
					}
				}
				return problem
			})
		}
		for _, how := range modes {
			for _, via := range bothRoles {
				// The short form takes only the responses that would fill the heap together, and one member for each mode.
				if largestBytes > largeBytes && r.Long || largestBytes*calls > crowdBytes && (how == unread) == (via == leader) {
					r.check(fmt.Sprintf("%s%s %s, %s, through %s", p, largest.about, where, how, via), p.String()+where, func() error {
						defer r.regainQuorum()
						return r.crowd(largest, how, via, calls, calls/4)
					})
				}
			}
		}
	}
}

// The figures in sizing.md are for keys of 40 bytes.
const keyBytes, valueBytes = 40, 100

func numberedKey(n int) []byte {
	return fmt.Appendf(nil, "%s/%0*d", sampleName, keyBytes-len(sampleName)-1, n)
}

// storeKeys adds keys until there are so many, or until a limit refuses them.
func (r *run) storeKeys(via role, count int, lease int64) error {
	if r.keys == 0 {
		if err := r.reset(); err != nil {
			return err
		}
	}
	kv := pb.NewKVClient(r.conn(via))
	for ; r.keys < count; r.keys += maxTxnOps {
		txn := &pb.TxnRequest{}
		for n := range maxTxnOps {
			put := &pb.PutRequest{Key: numberedKey(r.keys + n), Value: make([]byte, valueBytes), Lease: lease}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		if _, err := ask(r.cluster, kv.Txn, txn); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) leaseKeys(_ context.Context, via role, stated bounds) (int, error) {
	r.keys = 0
	err := r.storeKeys(via, stated.most, sampleLease)
	return r.keys, err
}

// descend makes a request smaller and smaller, until it is served.
func descend(stated bounds, send func(n int) error) (served int, refused error) {
	for n := stated.most; n >= stated.least; n -= stated.most / 25 {
		err := send(n)
		if err == nil {
			return n, refused
		}
		if refused = err; refusalOf(err) == nil {
			break
		}
	}
	return 0, refused
}

func (r *run) sortedRead(_ context.Context, via role, stated bounds) (int, error) {
	if err := r.storeKeys(via, stated.most, 0); err != nil {
		return 0, err
	}
	return descend(stated, func(keys int) error {
		_, err := ask(r.cluster, pb.NewKVClient(r.conn(via)).Range,
			&pb.RangeRequest{Key: numberedKey(0), RangeEnd: numberedKey(keys), SortTarget: pb.RangeRequest_MOD, SortOrder: pb.RangeRequest_DESCEND})
		return err
	})
}

func (r *run) deletion(_ context.Context, via role, stated bounds) (int, error) {
	defer func() { r.keys = 0 }()
	if err := r.storeKeys(via, stated.most, 0); err != nil {
		return 0, err
	}
	return descend(stated, func(keys int) error {
		_, err := ask(r.cluster, pb.NewKVClient(r.conn(via)).DeleteRange, &pb.DeleteRangeRequest{Key: numberedKey(0), RangeEnd: numberedKey(keys)})
		return err
	})
}

// writeResult makes a write read one value many times.
func (r *run) writeResult(_ context.Context, via role, stated bounds) (int, error) {
	const largeValueBytes = 256 << 10
	key := []byte("large")
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: make([]byte, largeValueBytes)}}}
	get := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}
	return descend(stated, func(bytes int) error {
		ops := append([]*pb.RequestOp{put}, slices.Repeat([]*pb.RequestOp{get}, bytes/largeValueBytes)...)
		_, err := ask(r.cluster, pb.NewKVClient(r.conn(via)).Txn, &pb.TxnRequest{Success: ops})
		return err
	})
}

// usersAndRoles stores many of each kind, all related to each other, and fills the rest with long names. Each user then makes a call.
func (r *run) usersAndRoles(ctx context.Context, via role, stated bounds) (served int, refused error) {
	const count, nameBytes, itemBytes = 1000, 30_000, 200
	if err := r.reset(); err != nil {
		return 0, err
	}
	conn := r.conn(via)
	auth := pb.NewAuthClient(conn)
	err := errors.Join(r.addUser(auth, "root", "root"), inParallel(count, func(n int) error {
		permission := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: fmt.Appendf(nil, "%0120d/", n)}
		if n%10 == 0 {
			permission.RangeEnd = fmt.Appendf(nil, "%0120d0", n)
		}
		_, err := ask(r.cluster, auth.RoleGrantPermission, &pb.AuthRoleGrantPermissionRequest{Name: sampleName, Perm: permission})
		return errors.Join(err, r.addUser(auth, fmt.Sprint(n), sampleName))
	}))
	if err != nil {
		return 0, err
	}
	// The limit counts each user with its role as three items, and each name twice.
	for served = 4 * count * itemBytes; refusalOf(refused) == nil && served <= stated.most; served += 2 * nameBytes {
		_, refused = ask(r.cluster, auth.RoleAdd, &pb.AuthRoleAddRequest{Name: fmt.Sprintf("%0*d", nameBytes, served)})
	}

	as := func(user string, call func(context.Context) error) error {
		return r.retry(func(ctx context.Context) error {
			login, err := auth.Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: sampleName})
			if errors.Is(err, rpctypes.ErrGRPCAuthNotEnabled) {
				return nil // An attempt to disable it has timed out, and was applied.
			} else if err != nil {
				return err
			}
			return call(metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, login.Token))
		})
	}
	if _, err := ask(r.cluster, auth.AuthEnable, &pb.AuthEnableRequest{}); err != nil && !errors.Is(err, rpctypes.ErrGRPCUserEmpty) {
		return 0, err
	}
	err = inParallel(count, func(n int) error {
		return as(fmt.Sprint(n), func(ctx context.Context) error {
			_, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte(sampleName)})
			return err
		})
	})
	err = errors.Join(err, as("root", func(ctx context.Context) error {
		_, err := auth.AuthDisable(ctx, &pb.AuthDisableRequest{})
		return err
	}))
	return served, cmp.Or(err, refused)
}

func inParallel(count int, do func(n int) error) error {
	var group errgroup.Group
	group.SetLimit(32)
	for n := range count {
		group.Go(func() error { return do(n) })
	}
	return group.Wait()
}

// watchers has no figure in the manual. Its watchers have long keys, so that few of them fill the pool.
func (r *run) watchers(ctx context.Context, via role, _ bounds) (served int, refused error) {
	const longKeyBytes, least = 60_000, 300
	conn, err := r.member(via).Dial()
	if err != nil {
		return 0, err
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	defer time.AfterFunc(patience, func() { conn.Close() }).Stop()
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	for ; err == nil && served*longKeyBytes < crowdBytes; served++ {
		create := &pb.WatchCreateRequest{Key: fmt.Appendf(nil, "%0*d", longKeyBytes, served)}
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv returns the error.
		var response *pb.WatchResponse
		if response, err = stream.Recv(); response.GetCanceled() && served < least {
			err = fmt.Errorf("watcher %d is cancelled", served)
		} else if response.GetCanceled() {
			// A cancellation has no code.
			err = status.Error(codes.ResourceExhausted, response.CancelReason)
		}
	}
	return served, err
}

func (r *run) connections(_ context.Context, via role, stated bounds) (served int, refused error) {
	endpoint := r.member(via).Endpoint()
	for ; served <= stated.most; served++ {
		conn, err := net.Dial("tcp", endpoint)
		if err == nil {
			// Thousands of ports in TIME_WAIT would slow the later checks.
			_ = conn.(*net.TCPConn).SetLinger(0)
			defer conn.Close()
			// A connection that has sent no request would be displaced by the next one.
			_ = conn.SetDeadline(time.Now().Add(patience))
			fmt.Fprint(conn, "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")
			_, err = http.ReadResponse(bufio.NewReader(conn), nil)
		}
		if err != nil {
			return served, fmt.Errorf("the connection is closed: %w", err)
		}
	}
	return served, nil
}

// requestSize restarts the members without a limit of their own on requests.
func (r *run) requestSize(_ context.Context, via role, stated bounds) (served int, refused error) {
	r.Kill()
	for _, m := range r.Members {
		m.Flags = []string{fmt.Sprint("--max-request-bytes=", math.MaxInt32)}
	}
	if err := errors.Join(r.startExited(), r.serves(), r.reset()); err != nil {
		return 0, err
	}
	const valueField = 2
	grow := r.rpc("KV/Put").sized(nil, valueField)
	served, refused = descend(stated, func(bytes int) error {
		_, err := r.call(r.conn(via), grow(bytes))
		return err
	})
	if served > 0 && r.Long {
		refused = cmp.Or(r.crowd(grow(served), atOnce, via, crowdBytes/served, 0), refused)
	}
	return served, refused
}
