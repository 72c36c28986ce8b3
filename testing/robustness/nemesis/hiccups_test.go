package main

import (
	"reflect"
	"slices"
	"testing"
)

func TestTheOptionsOfHiccupsReachTheRun(t *testing.T) {
	t.Setenv("ETCDJ_NEMESIS_ROOT", "/checkout")
	o, err := parseOptions([]string{"--hiccups=3,7-9", "--plays=2", "--mixed", "--server=etcd", "--release=none"})
	if err != nil || !slices.Equal(o.hiccups, []int64{3, 7, 8, 9}) || o.release != noRelease {
		t.Fatalf("%+v, %v", o, err)
	}
	inside, err := parseOptions(o.arguments(o.seed))
	if err != nil {
		t.Fatal(err)
	}
	if inside.seed = o.seed; !reflect.DeepEqual(inside, o) {
		t.Errorf("the run has %+v instead of %+v", inside, o)
	}
}

func TestBadOptionsOfHiccupsAreRefused(t *testing.T) {
	t.Setenv("ETCDJ_NEMESIS_ROOT", "/checkout")
	for _, arguments := range [][]string{{"--hiccups=0"}, {"--hiccups=5-3"}, {"--hiccups=1,"}, {"--hiccups=a"},
		{"--hiccups=1", "--plays=0"}, {"--hiccups=1", "--members=5"}} {
		if _, err := parseOptions(arguments); err == nil {
			t.Errorf("%v is accepted", arguments)
		}
	}
}
