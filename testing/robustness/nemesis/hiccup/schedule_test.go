package hiccup

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestASeedFixesASchedule(t *testing.T) {
	for seed := int64(1); seed <= 1000; seed++ {
		s := Draw(seed)
		if !reflect.DeepEqual(s, Draw(seed)) {
			t.Fatalf("%v is not drawn again", s)
		}
		for _, h := range s.Hiccups {
			if h.Lasts < shortest || h.Lasts > longest || len(h.Members) == 0 || !slices.IsSorted(h.Members) {
				t.Fatalf("%v is out of bounds", s)
			}
		}
		if first, last := s.Hiccups[0], s.Hiccups[len(s.Hiccups)-1]; len(s.Hiccups) > 1 && first.hits(last.Members[0]) && last.At < first.Lasts {
			t.Fatalf("%v has two hiccups of one member at once", s)
		}
	}
}

func TestTwentySeedsHaveEveryKindRoleAndLength(t *testing.T) {
	seen := map[string]bool{}
	for seed := int64(1); seed <= 20; seed++ {
		s := Draw(seed)
		seen[fmt.Sprint(s.Hiccups[0].Kind, s.Hiccups[0].Members)] = true
		seen[fmt.Sprint(len(s.Hiccups), " hiccups")] = true
		for _, h := range s.Hiccups {
			seen[fmt.Sprint(len(h.Members), " members")] = true
			seen[fmt.Sprint("from ", h.Lasts.Truncate(3*time.Second))] = true
		}
	}
	wanted := []string{"2 hiccups", "2 members", "from 0s", "from 3s", "from 6s", "from 9s", "from 12s"}
	wanted = append(wanted, fmt.Sprint("kill", []int{Leader}), fmt.Sprint("terminate", []int{Follower}))
	for _, kind := range Kinds {
		if kind != restart {
			wanted = append(wanted, fmt.Sprint(kind, []int{Leader}), fmt.Sprint(kind, []int{Follower}))
		}
	}
	for _, each := range wanted {
		if !seen[each] {
			t.Errorf("no seed has %s", each)
		}
	}
}
