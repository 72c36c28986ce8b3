package hiccup

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// goClient is etcd's client with its default settings.
type goClient struct {
	client    *clientv3.Client
	endpoints []string
	session   atomic.Pointer[concurrency.Session]
}

// openGoClient connects only to the first endpoint until useAllEndpoints is called.
func openGoClient(ctx context.Context, endpoints []string) (*goClient, error) {
	client, err := clientv3.New(clientv3.Config{Context: ctx, Endpoints: endpoints[:1], Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { client.Close() })
	return &goClient{client: client, endpoints: endpoints}, nil
}

func (g *goClient) useAllEndpoints() { g.client.SetEndpoints(g.endpoints...) }

func (g *goClient) call(ctx context.Context, kind, argument string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	switch kind {
	case put:
		_, err = g.client.Put(ctx, argument, "")
	case get:
		_, err = g.client.Get(ctx, argument)
	case serializableGet:
		_, err = g.client.Get(ctx, argument, clientv3.WithSerializable())
	case grant:
		_, err = g.client.Grant(ctx, number(argument))
	case renew:
		_, err = g.client.KeepAliveOnce(ctx, clientv3.LeaseID(number(argument)))
	case lock:
		session := g.session.Load()
		if session == nil {
			return errors.New("the client has no session yet")
		}
		mutex := concurrency.NewMutex(session, argument)
		if err = mutex.Lock(ctx); err == nil {
			err = mutex.Unlock(ctx)
		}
	default:
		err = fmt.Errorf("unknown call %q", kind)
	}
	return err
}

func (g *goClient) hold(ctx context.Context, kind, argument string, progress func()) error {
	if kind == session {
		return g.holdSession(ctx, number(argument), progress)
	}
	if kind == busyWatch {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for response := range g.client.Watch(ctx, argument) {
		if err := response.Err(); err != nil {
			return err
		}
		if len(response.Events) > 0 {
			progress()
		}
	}
	return errors.New("the watch was closed")
}

func (g *goClient) holdSession(ctx context.Context, ttl int64, opened func()) error {
	granting, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	lease, err := g.client.Grant(granting, ttl)
	if err != nil {
		return err
	}
	session, err := concurrency.NewSession(g.client, concurrency.WithLease(lease.ID), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	g.session.Store(session)
	opened()
	<-session.Done()
	return errors.New("the session has ended")
}

// number reads an argument that the load has printed.
func number(argument string) int64 {
	n, _ := strconv.ParseInt(argument, 10, 64)
	return n
}
