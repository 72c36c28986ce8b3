package main

import (
	"slices"
	"testing"
)

// The comparison would flatter etcd-j if the keys were fewer or shorter than it says.
func TestKubernetesKeysAreDistinctAndAbout75BytesLong(t *testing.T) {
	const count = 100_000
	var keys []string
	for n := range count {
		keys = append(keys, kubernetesKey(n))
	}
	if mean := total(keys, func(key string) int { return len(key) }) / count; mean < 73 || mean > 78 {
		t.Errorf("a key has %d bytes on average, such as %s", mean, keys[0])
	}
	if keys[7] != kubernetesKey(7) {
		t.Errorf("the number 7 gives both %s and %s", keys[7], kubernetesKey(7))
	}
	slices.Sort(keys)
	if distinct := len(slices.Compact(keys)); distinct != count {
		t.Errorf("%d of %d keys are distinct", distinct, count)
	}
}
