package main

import "testing"

func TestPerfCountsAreReadAndItsRefusalIsAnError(t *testing.T) {
	calls, syncs, err := parsePerf("900,,raw_syscalls:sys_enter,1,100.00,,\n" +
		"40,,syscalls:sys_enter_fdatasync,1,100.00,,\n2,,syscalls:sys_enter_fsync,1,100.00,,\n")
	if calls != 900 || syncs != 42 || err != nil {
		t.Errorf("got %v calls, %v syncs, %v", calls, syncs, err)
	}
	if _, _, err := parsePerf("Error: No permission to enable raw_syscalls:sys_enter event.\n"); err == nil {
		t.Error("a refusal counted as no system calls")
	}
}

func TestSocketFieldsAreSummedByTheirWholeName(t *testing.T) {
	if got := sumOfField("segs_out:9 data_segs_out:5\n segs_out:7 data_segs_out:3", "segs_out"); got != 16 {
		t.Errorf("got %v, want 16", got)
	}
}
