package launch

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func TestBothKindsOfSyncAreDelayedAndSucceed(t *testing.T) {
	const delay = 200 * time.Millisecond
	log, began := filepath.Join(t.TempDir(), "log"), time.Now()
	process, err := startWithSyncDelay(delay, func() (*Process, error) {
		return Start(exec.Command("sh", "-c", `sync "$0" && sync -d "$0"`, log), log)
	})
	if err != nil {
		t.Fatal(err)
	}
	if state := process.Wait(); !state.Success() || time.Since(began) < 2*delay {
		t.Errorf("%v after %v: %s", state, time.Since(began), process.LogTail())
	}
}
