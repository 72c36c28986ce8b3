package limits

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"dev.etcdj/testing/kit/launch"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// patience is the only time that a check judges. It is far more than a busy host needs.
const patience = 3 * time.Minute

type role string

const (
	leader   role = "the leader"
	follower role = "a follower"
)

var bothRoles = []role{leader, follower}

type cluster struct {
	*launch.Cluster
	conns []*grpc.ClientConn // to each member
	// lonely is the member that runs while the others are paused, or nil.
	lonely *launch.Member
	// freshFor is the RPC for which the store was last reset.
	freshFor *rpc
	// keys is the number of numbered keys that are stored.
	keys int
}

func startCluster(o Options) (*cluster, error) {
	side := o.Server
	side.StartLimit = patience
	// The long election timeout keeps the leader on a busy host, and lets requests wait long for a quorum.
	side.Flags = []string{"--memory-limit=512MiB", "--election-timeout=4000", "--unsafe-no-fsync", "--bcrypt-cost=4",
		fmt.Sprint("--max-txn-ops=", maxTxnOps), backupFlag(o.Dir)}
	started, err := launch.StartCluster(side, 3, o.BasePort, o.Dir)
	if err != nil {
		return nil, err
	}
	started.Keep = o.Keep
	c := &cluster{Cluster: started}
	for _, m := range c.Members {
		conn, err := m.Dial()
		if err != nil {
			return nil, err
		}
		c.conns = append(c.conns, conn)
	}
	return c, nil
}

func backupFlag(dir string) string { return "--backup-url=" + filepath.Join(dir, "backup") }

func (c *cluster) stop() {
	for _, conn := range c.conns {
		conn.Close()
	}
	c.Stop()
}

// retry repeats the attempt while its error is transient and all members run.
func (c *cluster) retry(attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		call, end := context.WithCancel(ctx)
		err := attempt(call)
		end()
		if !isTransient(err) || ctx.Err() != nil || c.Exited() != nil {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// ask makes a unary call, with retries.
func ask[Q, R any](c *cluster, call func(context.Context, Q, ...grpc.CallOption) (R, error), request Q) (response R, err error) {
	err = c.retry(func(ctx context.Context) (err error) {
		response, err = call(ctx, request)
		return err
	})
	return response, err
}

// member returns the one that has the role now, or had it when the quorum was lost.
func (c *cluster) member(via role) *launch.Member {
	if c.lonely != nil {
		return c.lonely
	}
	for i, conn := range c.conns {
		status, err := ask(c, pb.NewMaintenanceClient(conn).Status, &pb.StatusRequest{})
		if err == nil && (status.Leader == status.Header.MemberId) == (via == leader) {
			return c.Members[i]
		}
	}
	return c.Members[0]
}

func (c *cluster) conn(via role) *grpc.ClientConn {
	return c.conns[slices.Index(c.Members, c.member(via))]
}

// loseQuorum pauses all members but one, unless they are paused.
func (c *cluster) loseQuorum(via role) {
	c.lonely = c.member(via)
	for _, m := range c.Members {
		if m != c.lonely {
			_ = m.Process.Signal(syscall.SIGSTOP) // serves reports a member that has exited.
		}
	}
}

func (c *cluster) regainQuorum() {
	c.lonely = nil
	for _, m := range c.Members {
		_ = m.Process.Signal(syscall.SIGCONT)
	}
}

// serves requires that all members apply a write. Without a quorum, the member that runs must serve a serializable read.
func (c *cluster) serves() (err error) {
	key := []byte("alive")
	if c.lonely == nil {
		_, err = ask(c, pb.NewKVClient(c.conns[0]).Put, &pb.PutRequest{Key: key})
	}
	for i, m := range c.Members {
		if err == nil && (c.lonely == nil || c.lonely == m) {
			_, err = ask(c, pb.NewKVClient(c.conns[i]).Range, &pb.RangeRequest{Key: key, Serializable: c.lonely != nil})
		}
	}
	for _, m := range c.Members {
		if launch.CheckRunning(m.Process) != nil {
			return fmt.Errorf("%s has stopped: %s", m.Name, lastWords(m.Process))
		}
	}
	if err != nil {
		return fmt.Errorf("the members do not serve: %w", err)
	}
	return nil
}

func (c *cluster) startExited() (err error) {
	for _, m := range c.Members {
		if launch.CheckRunning(m.Process) != nil {
			err = errors.Join(err, m.Start())
		}
	}
	return err
}

func (c *cluster) resetFor(p *rpc) (err error) {
	if c.freshFor != p {
		err = c.reset()
	}
	c.freshFor = p
	return err
}

// reset leaves only what the samples refer to.
func (c *cluster) reset() error {
	conn := c.conn(leader)
	kv, leases, auth := pb.NewKVClient(conn), pb.NewLeaseClient(conn), pb.NewAuthClient(conn)
	c.keys, c.freshFor = 0, nil
	// A write that is repeated after a timeout may find its work done, so only the last ones are judged.
	granted, _ := ask(c, leases.LeaseLeases, &pb.LeaseLeasesRequest{})
	for _, lease := range granted.GetLeases() {
		_, _ = ask(c, leases.LeaseRevoke, &pb.LeaseRevokeRequest{ID: lease.ID})
	}
	deleted, _ := ask(c, kv.DeleteRange, &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
	_, _ = ask(c, kv.Compact, &pb.CompactionRequest{Revision: deleted.GetHeader().GetRevision(), Physical: true})
	users, _ := ask(c, auth.UserList, &pb.AuthUserListRequest{})
	_ = inParallel(len(users.GetUsers()), func(n int) error {
		_, err := ask(c, auth.UserDelete, &pb.AuthUserDeleteRequest{Name: users.Users[n]})
		return err
	})
	roles, _ := ask(c, auth.RoleList, &pb.AuthRoleListRequest{})
	for _, role := range roles.GetRoles() {
		_, _ = ask(c, auth.RoleDelete, &pb.AuthRoleDeleteRequest{Role: role})
	}

	_, _ = ask(c, leases.LeaseGrant, &pb.LeaseGrantRequest{ID: sampleLease, TTL: 1 << 20})
	_, _ = ask(c, auth.RoleAdd, &pb.AuthRoleAddRequest{Name: sampleName})
	_, _ = ask(c, auth.RoleGrantPermission, &pb.AuthRoleGrantPermissionRequest{Name: sampleName,
		Perm: &authpb.Permission{Key: []byte(sampleName), RangeEnd: []byte(sampleEnd)}})
	// With this key, the sample's lease holds the sample's lock and leads its election.
	_, err := ask(c, kv.Put, &pb.PutRequest{Key: fmt.Appendf(nil, "%s/%x", sampleName, sampleLease), Lease: sampleLease})
	if err = errors.Join(err, c.addUser(auth, sampleName, sampleName)); err != nil {
		return fmt.Errorf("cannot reset the store: %w", err)
	}
	return nil
}

// addUser gives the user the sample's password.
func (c *cluster) addUser(auth pb.AuthClient, name, role string) error {
	_, added := ask(c, auth.UserAdd, &pb.AuthUserAddRequest{Name: name, Password: sampleName})
	if _, err := ask(c, auth.UserGrantRole, &pb.AuthUserGrantRoleRequest{User: name, Role: role}); err != nil {
		return errors.Join(added, err)
	}
	return nil
}
