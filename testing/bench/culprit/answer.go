package culprit

import (
	"errors"
	"fmt"
	"strings"
)

// Answer has the fields of the JSON of `top` and `doctor` that name a culprit.
type Answer struct {
	Entries  []Entry
	Healthy  bool
	Findings []Finding
}

// Entry is a line of `top`.
type Entry struct {
	Name, Address  string
	StalledSeconds float64 `json:"stalled_seconds"`
}

// Finding is one of `doctor`.
type Finding struct {
	Check, Member, Summary string
	Evidence               []string
}

// first judges only the first line, because a culprit further down is not named.
func (a Answer) first(isCulprit func(Entry) bool) error {
	if len(a.Entries) == 0 {
		return errors.New("it lists nothing")
	}
	if e := a.Entries[0]; !isCulprit(e) {
		return fmt.Errorf("it lists %q first", e.Name+e.Address)
	}
	return nil
}

func (a Answer) membersWith(check string) (members []string) {
	for _, f := range a.Findings {
		if f.Check == check {
			members = append(members, f.Member)
		}
	}
	return members
}

// NothingFound returns nil if `doctor` calls the cluster healthy.
func (a Answer) NothingFound() error {
	if len(a.Findings) > 0 {
		return fmt.Errorf("it finds %+v", a.Findings)
	}
	if !a.Healthy {
		return errors.New("it does not call the cluster healthy")
	}
	return nil
}

// isHost is true for the host and for each of its connections.
func isHost(address, host string) bool {
	return address == host || strings.HasPrefix(address, host+":")
}
