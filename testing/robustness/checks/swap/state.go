package swap

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	password = "swap"
	loadUser = "kubernetes" // may read and write only the replay's keys

	keptKey, renewedKey, expiringPrefix = "/swap/lease/kept", "/swap/lease/renewed", "/swap/lease/expiring/"
	renewedSeconds                      = 20
)

// enableAuth creates root, the certificate's user and the load's.
func (c *cluster) enableAuth() error {
	a := c.admin
	ignore := func(_ any, err error) error {
		if errors.Is(err, rpctypes.ErrUserAlreadyExist) || errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
			return nil
		}
		return err
	}
	return c.eventually(func(ctx context.Context) error {
		err := errors.Join(ignore(a.RoleAdd(ctx, "root")), ignore(a.RoleAdd(ctx, loadUser)),
			ignore(a.RoleGrantPermission(ctx, loadUser, "/registry/", "/registry0", clientv3.PermissionType(clientv3.PermReadWrite))))
		for user, role := range map[string]string{"root": "root", c.Certificate.CommonName: "root", loadUser: loadUser} {
			err = errors.Join(err, ignore(a.UserAdd(ctx, user, password)), ignore(a.UserGrantRole(ctx, user, role)))
		}
		if err != nil {
			return err
		}
		return ignore(a.AuthEnable(ctx))
	})
}

// checkUser logs in at the member with a password, and finds that user's permissions.
func (c *cluster) checkUser(m *member) error {
	return c.eventually(func(ctx context.Context) error {
		client, err := c.connect(loadUser, m.ClientURL)
		if err != nil {
			return err
		}
		defer client.Close()
		if _, err := client.Get(ctx, "/registry/health"); err != nil {
			return err
		}
		if _, err := client.Get(ctx, keptKey); !errors.Is(err, rpctypes.ErrPermissionDenied) {
			return fmt.Errorf("a read without permission at %v returned %v", m, err)
		}
		return nil
	})
}

// checkMembers compares the member list with the ids that the members had at their first start.
func (c *cluster) checkMembers(at *member) error {
	var expected []string
	for _, m := range c.members {
		expected = append(expected, fmt.Sprint(m.id, m.Name, []string{m.PeerURL}, []string{m.ClientURL}, m.learner))
	}
	slices.Sort(expected)
	return c.eventually(func(ctx context.Context) error {
		list, err := at.admin.MemberList(ctx)
		if err != nil {
			return err
		}
		var found []string
		for _, m := range list.Members {
			found = append(found, fmt.Sprint(m.ID, m.Name, m.PeerURLs, m.ClientURLs, m.IsLearner))
		}
		if slices.Sort(found); !slices.Equal(found, expected) {
			return fmt.Errorf("%v lists %v, expected %v", at, found, expected)
		}
		return nil
	})
}

func (c *cluster) putWithLease(key string, seconds int64) (id clientv3.LeaseID, err error) {
	err = c.eventually(func(ctx context.Context) error {
		lease, err := c.admin.Grant(ctx, seconds)
		if err == nil {
			id = lease.ID
			_, err = c.admin.Put(ctx, key, "", clientv3.WithLease(id))
		}
		return err
	})
	return id, err
}

// leases are two that must outlive the run: a long one, and a short one that is renewed.
type leases map[string]clientv3.LeaseID

// grantLeases renews the short lease until the context is cancelled.
func (c *cluster) grantLeases(ctx context.Context) (leases, error) {
	kept, err1 := c.putWithLease(keptKey, 3600)
	renewed, err2 := c.putWithLease(renewedKey, renewedSeconds)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	go func() {
		for sleep(ctx, attemptLimit/3) {
			renewing, cancel := context.WithTimeout(ctx, attemptLimit)
			_, _ = c.admin.KeepAliveOnce(renewing, renewed) // checkLeases notices too many failures
			cancel()
		}
	}()
	return leases{keptKey: kept, renewedKey: renewed}, nil
}

func (c *cluster) checkLeases(at *member, all leases) error {
	return c.eventually(func(ctx context.Context) error {
		for key, id := range all {
			lease, err := at.admin.TimeToLive(ctx, id, clientv3.WithAttachedKeys())
			if err != nil {
				return err
			}
			if lease.TTL <= 0 || len(lease.Keys) != 1 || string(lease.Keys[0]) != key {
				return fmt.Errorf("the lease of %s has TTL %d and keys %q at %v", key, lease.TTL, lease.Keys, at)
			}
		}
		return nil
	})
}

func (c *cluster) awaitExpiry() error {
	return c.eventually(func(ctx context.Context) error {
		left, err := c.admin.Get(ctx, expiringPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil && left.Count > 0 {
			err = fmt.Errorf("%d keys have outlived their leases", left.Count)
		}
		return err
	})
}
