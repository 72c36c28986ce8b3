package hiccup

import (
	"testing"
	"time"
)

func at(second int) time.Time { return time.Unix(int64(1000+second), 0) }

// seriesOf has one call a second: "." is normal, "x" fails at once, a digit takes that many seconds, and "?" is open.
func seriesOf(text string) (s series) {
	for second, outcome := range text {
		c := call{began: at(second), ended: at(second).Add(time.Millisecond), failed: outcome == 'x'}
		if outcome == '?' {
			c.ended = time.Time{}
		} else if outcome >= '1' && outcome <= '9' {
			c.ended = at(second + int(outcome-'0'))
		}
		s = append(s, c)
	}
	return s
}

func TestCostsOfAHiccupFromSecond2To5(t *testing.T) {
	for _, test := range []struct {
		name, calls                         string
		failed, abnormal, toServe, toNormal int
		isNormal                            bool
	}{
		{"no effect", "............", 0, 0, 0, 0, true},
		{"a failure before it", "x...........", 0, 0, 0, 0, true},
		{"calls wait for its end", "..321.......", 0, 3, 0, 0, true},
		{"calls fail after its end", "..xxxxxx....", 6, 6, 2, 2, true},
		{"one normal call is not enough", "..321.2.....", 0, 4, 1, 3, true},
		{"a later stray call counts, but moves no time", "..321....2..", 0, 4, 0, 0, true},
		{"a call hangs", "..?.........", 1, 1, 0, 7, true},
		{"all calls hang", "..??????????", 10, 10, 6, 7, false},
		{"never normal", "..xxxxxxxxxx", 10, 10, 6, 6, false},
	} {
		s, costs, now := seriesOf(test.calls), Costs{}, at(len(test.calls))
		s.addTo(costs, Item{}, at(2), at(5), now)
		for measure, want := range map[Measure]int{failedCalls: test.failed, abnormalCalls: test.abnormal, timeToServe: test.toServe, timeToNormal: test.toNormal} {
			if got := costs[Item{Measure: measure}]; int(got) != want {
				t.Errorf("%s: %s: %v instead of %d", test.name, measure.Name, got, want)
			}
		}
		if s.recoveryAfter(at(5), now).isNormal != test.isNormal {
			t.Errorf("%s: isNormal is not %t", test.name, test.isNormal)
		}
	}
}
