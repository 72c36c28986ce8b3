package culprit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Answer has the fields of the JSON of `top` and `doctor` that name a culprit.
type Answer struct {
	Entries  []Entry
	Healthy  bool
	Findings []Finding
	History  History
}

// History is what `doctor` tells of the past.
type History struct {
	Members []string
	Entries []Incident
}

// Incident is an entry of the history.
type Incident struct {
	Kind, Summary string
	Trouble, Over bool
}

// Names returns nil if an entry of this kind is over, and has the text in its summary.
func (h History) Names(kind, text string) error {
	for _, e := range h.Entries {
		if e.Kind == kind && e.Over && strings.Contains(e.Summary, text) {
			return nil
		}
	}
	return fmt.Errorf("it tells of %+v", h.trouble())
}

// NoTrouble returns nil if so many members sent their history, and it has no trouble.
func (h History) NoTrouble(members int) error {
	if len(h.Members) != members || len(h.trouble()) > 0 {
		return fmt.Errorf("the history of %v tells of %+v", h.Members, h.trouble())
	}
	return nil
}

func (h History) trouble() []Incident {
	return slices.DeleteFunc(slices.Clone(h.Entries), func(e Incident) bool { return !e.Trouble })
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
