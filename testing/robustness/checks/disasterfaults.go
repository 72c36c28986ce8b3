package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dev.etcdj/testing/kit/launch"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// disasterKind is what happens in a round before all members are killed.
type disasterKind struct {
	name, about string
	run         func(*disaster) error
}

var disasterKinds = []disasterKind{
	{"plain", "only the load, which compacts every 4 s in all rounds", func(*disaster) error { return nil }},
	{"leaders", "the leader is killed and restarted, and leadership moves just before the end", (*disaster).changeLeaders},
	{"cut", "every third upload breaks off, until the end", (*disaster).breakUploads},
	{"slow", "the store responds after 200 ms and takes 2 MB/s, until the end", func(d *disaster) error {
		d.proxy.set(storeSlow)
		time.Sleep(4 * time.Second)
		return nil
	}},
	{"down", "the store hangs and then closes connections, for --outage in all; a member restarts meanwhile", (*disaster).outage},
	{"overflow", "the store is down for more writes than the members keep, so a new snapshot is needed", (*disaster).overflow},
}

func (d *disaster) leader() (*launch.Member, error) {
	endpoints, err := d.cluster.Endpoints()
	if err != nil {
		return nil, err
	}
	return d.cluster.At(endpoints[0]), nil
}

func (d *disaster) restartLeader() error {
	leader, err := d.leader()
	if err != nil {
		return err
	}
	leader.Kill()
	if err := leader.Start(); err != nil {
		return err
	}
	return d.cluster.AwaitReady(time.Minute)
}

func (d *disaster) changeLeaders() error {
	if err := d.restartLeader(); err != nil {
		return err
	}
	for range 3 {
		time.Sleep(700 * time.Millisecond)
		if err := d.moveLeader(); err != nil {
			return err
		}
	}
	return nil
}

func (d *disaster) moveLeader() error {
	leader, err := d.leader()
	if err != nil {
		return err
	}
	conn, err := leader.Dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	list, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return err
	}
	at := slices.IndexFunc(list.Members, func(m *pb.Member) bool { return m.ID == list.Header.MemberId })
	_, err = pb.NewMaintenanceClient(conn).MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: list.Members[(at+1)%len(list.Members)].ID})
	return err
}

func (d *disaster) breakUploads() error {
	before := d.proxy.broken.Load()
	d.proxy.set(uploadsFail)
	return await("two uploads break off", func() bool { return d.proxy.broken.Load() >= before+2 })
}

func (d *disaster) outage() error {
	for _, fault := range []storeFault{storeHangs, storeDown} {
		before := len(d.load.Acknowledged())
		d.proxy.set(fault)
		time.Sleep(d.outageTime / 2)
		if len(d.load.Acknowledged()) == before || len(d.load.WriteErrors()) > 0 {
			return fmt.Errorf("writes failed while the store was down: %v", d.load.WriteErrors())
		}
	}
	if age := d.backupAge(); age < d.outageTime {
		return fmt.Errorf("the backup's age is %v after an outage of %v", age, d.outageTime)
	}
	if err := d.restartLeader(); err != nil {
		return err
	}
	d.proxy.set(noFault)
	return d.awaitBackup()
}

// overflow writes more than the 128 MiB that a member keeps for the backup at most.
func (d *disaster) overflow() error {
	d.proxy.set(storeDown)
	value := strings.Repeat("x", 1<<20)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for range 140 {
		if _, err := d.client.Put(ctx, "/overflow", value); err != nil {
			return err
		}
	}
	for _, m := range d.cluster.Members {
		if metric(m, "etcdj_backup_buffer_bytes") > 128<<20 {
			return errors.New(m.Name + " keeps more than 128 MiB for the backup")
		}
	}
	d.proxy.set(uploadsFail)
	return d.awaitBackup()
}
