package controlplane

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

const (
	ledgerInterval = 2 * time.Second
	// ledgerSize is the number of ConfigMaps that are kept before the oldest is deleted.
	ledgerSize = 20
	// verifyEvery is below ledgerSize, so that each ConfigMap is looked for before it is deleted.
	verifyEvery = 5
)

// ledger creates and deletes ConfigMaps. No controller repairs them, so a lost write stays visible.
// It is used by one goroutine at a time.
type ledger struct {
	api  *api
	lost *violations
	// stored has the names that must exist. No other may, apart from inFlight.
	stored map[string]bool
	// inFlight is the name whose write has no known outcome.
	inFlight string
	// deletable has the stored names whose create succeeded at once, oldest first. A create that timed
	// out could still be applied after a delete.
	deletable []string
}

func newLedger(api *api, lost *violations) *ledger {
	return &ledger{api: api, lost: lost, stored: map[string]bool{}}
}

func (l *ledger) run(ctx context.Context) {
	for i := 1; sleep(ctx, ledgerInterval); i++ {
		if l.create(ctx, fmt.Sprint("entry-", i)) != nil {
			return
		}
		if len(l.deletable) > ledgerSize && l.deleteOldest(ctx) != nil {
			return
		}
		if i%verifyEvery == 0 && retry(ctx, func() error { return l.verify(ctx) }) != nil {
			return
		}
	}
}

func (l *ledger) create(ctx context.Context, name string) error {
	l.inFlight = name
	retried, err := l.api.ensure(ctx, configMaps.path(), fields{"metadata": fields{"name": name}, "data": fields{"name": name}})
	if err != nil {
		return err
	}
	l.inFlight, l.stored[name] = "", true
	if !retried {
		l.deletable = append(l.deletable, name)
	}
	return nil
}

func (l *ledger) deleteOldest(ctx context.Context) error {
	name := l.deletable[0]
	l.inFlight, l.deletable = name, l.deletable[1:]
	delete(l.stored, name)
	attempts := 0
	return retry(ctx, func() error {
		attempts++
		err := l.api.write(ctx, "DELETE", configMaps.path()+"/"+name, nil)
		if err != nil && !hasStatus(err, http.StatusNotFound) {
			return err
		}
		if err != nil && attempts == 1 {
			l.lost.add("ConfigMap %s was created, and is gone before its delete", name)
		}
		l.inFlight = ""
		return nil
	})
}

// verify returns an error only if it could not read the ConfigMaps.
func (l *ledger) verify(ctx context.Context) error {
	list, err := l.api.list(ctx, configMaps)
	if err == nil {
		l.compare(list)
	}
	return err
}

func (l *ledger) compare(list object) {
	found := map[string]bool{}
	for _, item := range list.Items {
		name := item.Metadata.Name
		found[name] = item.Data["name"] == name
		if !l.stored[name] && name != l.inFlight {
			l.lost.add("ConfigMap %s was deleted, and exists at resourceVersion %d", name, list.Metadata.ResourceVersion)
		}
	}
	for name := range l.stored {
		if !found[name] {
			l.lost.add("ConfigMap %s was created, and is missing or changed at resourceVersion %d", name, list.Metadata.ResourceVersion)
		}
	}
}
