package launch

import (
	"bufio"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// StatusField reads a number from a status file; 0 when it is not there, as of a thread that has
// ended meanwhile.
func StatusField(file, name string) uint64 {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			n, _ := strconv.ParseUint(strings.Fields(rest)[0], 10, 64)
			return n
		}
	}
	return 0
}

// SumMetrics adds up the samples whose lines start with one of the prefixes.
func SumMetrics(url string, prefixes ...string) (uint64, error) {
	reply, err := http.Get(url + "/metrics")
	if err != nil {
		return 0, err
	}
	defer reply.Body.Close()
	var sum float64
	lines := bufio.NewScanner(reply.Body)
	for lines.Scan() {
		for _, name := range prefixes {
			if rest, ok := strings.CutPrefix(lines.Text(), name); ok {
				n, err := strconv.ParseFloat(rest[strings.LastIndexByte(rest, ' ')+1:], 64)
				if err != nil {
					return 0, err
				}
				sum += n
			}
		}
	}
	return uint64(sum), lines.Err()
}

// WatchPeak reads the value every 50 ms until stop is called, which returns the highest.
func WatchPeak(value func() uint64) (stop func() uint64) {
	done, peak := make(chan struct{}), make(chan uint64)
	go func() {
		for highest := value(); ; highest = max(highest, value()) {
			select {
			case <-done:
				peak <- highest
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return sync.OnceValue(func() uint64 {
		close(done)
		return <-peak
	})
}
