package ordinary

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"dev.etcdj/testing/kit/link"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

// wideTxnOps is etcd's default for --max-txn-ops.
const wideTxnOps = 128

func kvBurst(d *dice) func(*run) {
	count := d.size("requests", 500, d.byTransport(10_000, 2000, 2000))
	wide := d.size("wide requests", 30, 300)
	valueBytes := d.number("B values", 16, 1000)
	clientCount := d.number("clients", 1, 50)
	prevKV := d.option("prev_kv")
	return func(r *run) {
		c := r.clients(clientCount, link.Unlimited)
		page := func(n int) *pb.RangeRequest {
			return &pb.RangeRequest{Key: items.key(n), RangeEnd: items.key(n + 300), Limit: 200}
		}
		r.fill(count, valueBytes, 0)
		r.burst("gets", count, func(n int) (proto.Message, error) {
			return c.of(n).Range(r.ctx, &pb.RangeRequest{Key: items.key(n), Serializable: n%10 == 0})
		})
		r.burst("pages", wide, func(n int) (proto.Message, error) {
			request := page(n)
			request.KeysOnly, request.CountOnly = n%4 == 1, n%4 == 2
			if n%4 == 3 {
				request.SortTarget, request.SortOrder = pb.RangeRequest_VALUE, pb.RangeRequest_DESCEND
			}
			return c.of(n).Range(r.ctx, request)
		})
		if r.transport == overGRPC {
			r.burst("streamed pages", wide, func(n int) (proto.Message, error) { return r.rangeStream(c.of(n), page(n)) })
		}
		wideTxns := func(name string, op func(n int) *pb.RequestOp) {
			r.burst(name, wide, func(n int) (proto.Message, error) {
				txn := &pb.TxnRequest{}
				for i := range wideTxnOps {
					txn.Success = append(txn.Success, op(n*wideTxnOps+i))
				}
				return c.of(n).Txn(r.ctx, txn)
			})
		}
		wideTxns("transactions of gets", func(n int) *pb.RequestOp { return getOp(items.key(n % count)) })
		events := r.watchItems("a watcher", 2*count+count/2, &pb.WatchCreateRequest{PrevKv: prevKV})
		r.unordered()
		r.burst("puts", count, func(n int) (proto.Message, error) {
			return c.of(n).Put(r.ctx, &pb.PutRequest{Key: items.key(n), Value: value(count+n, valueBytes), PrevKv: prevKV})
		})
		r.burst("conditional puts, of which half conflict", count, func(n int) (proto.Message, error) {
			return c.of(n).Txn(r.ctx, &pb.TxnRequest{
				Compare: []*pb.Compare{{Key: items.key(n), Target: pb.Compare_VERSION, TargetUnion: &pb.Compare_Version{Version: int64(1 + n%2)}}},
				Success: []*pb.RequestOp{putOp(&pb.PutRequest{Key: items.key(n), Value: value(2*count+n, valueBytes)})},
				Failure: []*pb.RequestOp{getOp(items.key(n))}})
		})
		const batches prefix = "/app/batches/"
		wideTxns("transactions of puts", func(n int) *pb.RequestOp {
			return putOp(&pb.PutRequest{Key: batches.key(n), Value: value(n, valueBytes)})
		})
		r.burst("range deletes", wide, func(n int) (proto.Message, error) {
			return c.of(n).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: batches.key(n * wideTxnOps), RangeEnd: batches.key((n + 1) * wideTxnOps), PrevKv: prevKV})
		})
		r.burst("deletes", count, func(n int) (proto.Message, error) {
			return c.of(n).DeleteRange(r.ctx, &pb.DeleteRangeRequest{Key: items.key(n), PrevKv: prevKV})
		})
		r.step("events", events)
	}
}

// rangeStream merges the chunks, whose sizes are the server's choice. The JSON gateway lacks this call.
func (r *run) rangeStream(c *client, request *pb.RangeRequest) (proto.Message, error) {
	stream, err := c.RangeStream(r.ctx, request)
	if err != nil {
		return nil, err
	}
	merged := &pb.RangeResponse{}
	return merged, drain(stream, func(chunk *pb.RangeStreamResponse) { proto.Merge(merged, chunk.RangeResponse) })
}

// backup verifies the checksum. The file's layout is the server's choice, so the response is empty.
func (r *run) backup(c *client) (proto.Message, error) {
	stream, err := c.Snapshot(r.ctx, &pb.SnapshotRequest{})
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	var last []byte
	err = drain(stream, func(chunk *pb.SnapshotResponse) {
		hash.Write(last)
		last = chunk.Blob
	})
	if err == nil && !bytes.Equal(hash.Sum(nil), last) {
		err = errors.New("the backup does not end with its checksum")
	}
	return &pb.SnapshotResponse{}, err
}

// otherBurst leaves out changes of the membership, the leader and the version, which etcd takes only one at a time.
func otherBurst(d *dice) func(*run) {
	count := d.size("requests", 50, 500)
	scans := d.size("scans of the store", 2, 8)
	keys := d.number("keys", 1000, 10_000)
	clientCount := d.number("clients", 1, 50)
	return func(r *run) {
		c := r.clients(clientCount, link.Unlimited)
		r.fill(keys, 200, 0)
		r.maintenanceBursts(c, count, scans)
		r.unordered()
		r.concurrencyBursts(c, count)
		r.authBursts(c, count)
	}
}

// maintenanceBursts compares only the header of a response that describes the store's file.
func (r *run) maintenanceBursts(c clients, count, scans int) {
	r.burst("Status", count, func(n int) (proto.Message, error) {
		response, err := c.of(n).Status(r.ctx, &pb.StatusRequest{})
		return response.GetHeader(), err
	})
	r.burst("MemberList", count, func(n int) (proto.Message, error) {
		return c.of(n).MemberList(r.ctx, &pb.MemberListRequest{Linearizable: n%2 == 0})
	})
	r.burst("Alarm", count, func(n int) (proto.Message, error) { return c.of(n).Alarm(r.ctx, &pb.AlarmRequest{}) })
	r.burst("HashKV", scans, func(n int) (proto.Message, error) { return c.of(n).HashKV(r.ctx, &pb.HashKVRequest{}) })
	r.burst("Hash", scans, func(n int) (proto.Message, error) {
		response, err := c.of(n).Hash(r.ctx, &pb.HashRequest{})
		return response.GetHeader(), err
	})
	r.burst("Snapshot", scans, func(n int) (proto.Message, error) { return r.backup(c.of(n)) })
	r.burst("Compact", 1, func(n int) (proto.Message, error) {
		return c.of(n).Compact(r.ctx, &pb.CompactionRequest{Revision: r.revision, Physical: true})
	})
	r.burst("Defragment", scans, func(n int) (proto.Message, error) { return c.of(n).Defragment(r.ctx, &pb.DefragmentRequest{}) })
}

func (r *run) concurrencyBursts(c clients, count int) {
	const contenders = 5
	// These calls share one watch stream inside etcd, and hundreds of contended locks at once hang it for good.
	watching := make(chan struct{}, 10)
	r.grant(c, count, count, longTTL)
	r.burst("Lock and Unlock", count, func(n int) (proto.Message, error) {
		watching <- struct{}{}
		defer func() { <-watching }()
		lock, err := c.of(n).Lock(r.ctx, &v3lockpb.LockRequest{Name: prefix("/locks/").key(n / contenders), Lease: leaseID(n)})
		if err == nil {
			_, err = c.of(n).Unlock(r.ctx, &v3lockpb.UnlockRequest{Key: lock.Key})
		}
		return lock, err
	})
	const elections prefix = "/elections/"
	leaders := make([]*v3electionpb.LeaderKey, count)
	r.burst("Campaign and Proclaim", count, func(n int) (proto.Message, error) {
		won, err := c.of(n).Campaign(r.ctx, &v3electionpb.CampaignRequest{Name: elections.key(n), Lease: leaseID(n)})
		if err != nil {
			return nil, err
		}
		leaders[n] = won.Leader
		return c.of(n).Proclaim(r.ctx, &v3electionpb.ProclaimRequest{Leader: won.Leader, Value: value(n, 20)})
	})
	r.burst("Leader", count, func(n int) (proto.Message, error) {
		return c.of(n).Leader(r.ctx, &v3electionpb.LeaderRequest{Name: elections.key(n)})
	})
	r.burst("Observe", count, func(n int) (proto.Message, error) {
		watching <- struct{}{}
		defer func() { <-watching }()
		ctx, cancel := context.WithCancel(r.ctx)
		defer cancel()
		stream, err := c.of(n).Observe(ctx, &v3electionpb.LeaderRequest{Name: elections.key(n)})
		if err != nil {
			return nil, err
		}
		return stream.Recv()
	})
	r.burst("Resign", count, func(n int) (proto.Message, error) {
		return c.of(n).Resign(r.ctx, &v3electionpb.ResignRequest{Leader: leaders[n]})
	})
}

// authBursts gives each user a role and a password that are the same as its name. The first is root.
func (r *run) authBursts(c clients, count int) {
	nameOf := func(n int) string {
		if n == 0 {
			return "root"
		}
		return fmt.Sprint("tenant-", n)
	}
	burst := func(rpc string, send func(c *client, name string) (proto.Message, error)) {
		r.burst(rpc, count, func(n int) (proto.Message, error) { return send(c.of(n), nameOf(n)) })
	}
	burst("RoleAdd", func(c *client, name string) (proto.Message, error) {
		return c.RoleAdd(r.ctx, &pb.AuthRoleAddRequest{Name: name})
	})
	burst("RoleGrantPermission", func(c *client, name string) (proto.Message, error) {
		return c.RoleGrantPermission(r.ctx, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: &authpb.Permission{Key: []byte(name)}})
	})
	burst("UserAdd", func(c *client, name string) (proto.Message, error) {
		return c.UserAdd(r.ctx, &pb.AuthUserAddRequest{Name: name, Password: "initial"})
	})
	burst("UserChangePassword", func(c *client, name string) (proto.Message, error) {
		return c.UserChangePassword(r.ctx, &pb.AuthUserChangePasswordRequest{Name: name, Password: name})
	})
	burst("UserGrantRole", func(c *client, name string) (proto.Message, error) {
		return c.UserGrantRole(r.ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	})
	burst("UserGet", func(c *client, name string) (proto.Message, error) {
		return c.UserGet(r.ctx, &pb.AuthUserGetRequest{Name: name})
	})
	burst("RoleGet", func(c *client, name string) (proto.Message, error) {
		return c.RoleGet(r.ctx, &pb.AuthRoleGetRequest{Role: name})
	})
	burst("UserList", func(c *client, _ string) (proto.Message, error) { return c.UserList(r.ctx, &pb.AuthUserListRequest{}) })
	burst("RoleList", func(c *client, _ string) (proto.Message, error) { return c.RoleList(r.ctx, &pb.AuthRoleListRequest{}) })
	burst("AuthStatus", func(c *client, _ string) (proto.Message, error) { return c.AuthStatus(r.ctx, &pb.AuthStatusRequest{}) })
	r.step("Authenticate and get", func() error { return r.logins(c, count, nameOf) })
	burst("RoleRevokePermission", func(c *client, name string) (proto.Message, error) {
		return c.RoleRevokePermission(r.ctx, &pb.AuthRoleRevokePermissionRequest{Role: name, Key: []byte(name)})
	})
	burst("UserRevokeRole", func(c *client, name string) (proto.Message, error) {
		return c.UserRevokeRole(r.ctx, &pb.AuthUserRevokeRoleRequest{Name: name, Role: name})
	})
	burst("UserDelete", func(c *client, name string) (proto.Message, error) {
		return c.UserDelete(r.ctx, &pb.AuthUserDeleteRequest{Name: name})
	})
	burst("RoleDelete", func(c *client, name string) (proto.Message, error) {
		return c.RoleDelete(r.ctx, &pb.AuthRoleDeleteRequest{Role: name})
	})
}

// logins enables authentication while each user logs in and reads its key.
func (r *run) logins(c clients, count int, nameOf func(int) string) error {
	if _, err := c.of(0).AuthEnable(r.ctx, &pb.AuthEnableRequest{}); err != nil {
		return err
	}
	sessions := make([]context.Context, count)
	err := each(count, count, func(n int) error {
		login, err := c.of(n).Authenticate(r.ctx, &pb.AuthenticateRequest{Name: nameOf(n), Password: nameOf(n)})
		if err != nil {
			return err
		}
		sessions[n] = metadata.AppendToOutgoingContext(r.ctx, "token", login.Token)
		response, err := c.of(n).Range(sessions[n], &pb.RangeRequest{Key: []byte(nameOf(n))})
		if err == nil {
			r.note(nameOf(n), response)
		}
		return err
	})
	if err == nil {
		_, err = c.of(0).AuthDisable(sessions[0], &pb.AuthDisableRequest{})
	}
	return err
}
