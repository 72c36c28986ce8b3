package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"slices"
	"time"
)

// A shared host changes its speed from minute to minute by more than the servers differ. So the sides
// take short turns, and a turn is compared only with the other turns of its round.

const (
	// pairedRounds is two passes through the orders of three sides.
	pairedRounds = 12
	// startRounds is the default where each turn starts members.
	startRounds = 3
	turnLength  = 5 * time.Second
	// portsPerSide is enough for nine members with TLS.
	portsPerSide = 30
)

// bySide has each side's turns, in the order of the rounds.
type bySide[T any] map[string][]T

// alternate gives each side one turn in each round.
func alternate[T any](s *setup, rounds int, turn func(side Side, round int) (T, error)) (bySide[T], error) {
	all := bySide[T]{}
	for round := range rounds {
		for _, side := range s.sidesOf(round) {
			// The generator would otherwise collect one side's garbage in the turn of another.
			runtime.GC()
			result, err := turn(side, round)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", side.Name, err)
			}
			all[side.Name] = append(all[side.Name], result)
		}
	}
	return all, nil
}

// sidesOf returns the sides in the order of a round. Every second round is reversed, so that a machine
// that grows slower or faster favours no side. The order also rotates, so that each side has each place.
func (s *setup) sidesOf(round int) []Side {
	first := round / 2 % len(s.sides)
	sides := slices.Concat(s.sides[first:], s.sides[:first])
	if round%2 == 1 {
		slices.Reverse(sides)
	}
	return sides
}

// cacheStores reads the members' stores into the page cache. Some hosts evict idle pages although memory
// is free, so a side that has waited for its turn would otherwise stall on page faults.
func cacheStores(c *Cluster) error {
	for _, m := range c.Members {
		if err := cache(m.StoreFile()); err != nil {
			return err
		}
	}
	return nil
}

// awaitQuiet waits until the members have done the work that their turn left, such as compiling, so
// that it does not slow the next turn. It returns their usage then, or after at most a turn's length.
func awaitQuiet(c *Cluster) (Usage, error) {
	now, err := usageOf(c)
	for began := time.Now(); err == nil && time.Since(began) < turnLength; {
		before := now
		time.Sleep(250 * time.Millisecond)
		if now, err = usageOf(c); now.CPU-before.CPU <= clockTick*time.Duration(len(c.Members)) {
			break
		}
	}
	return now, err
}

// pair names two sides whose figures are divided.
type pair struct{ side, reference string }

var (
	usToEtcd      = pair{us, theirs}
	usToBaseline  = pair{us, baseline}
	controlToEtcd = pair{control, theirs}
)

func (p pair) String() string { return p.side + " / " + p.reference }

func pairsOf(sides []Side) []pair {
	has := func(name string) bool { return slices.ContainsFunc(sides, func(s Side) bool { return s.Name == name }) }
	return slices.DeleteFunc([]pair{usToEtcd, usToBaseline, controlToEtcd}, func(p pair) bool { return !has(p.side) || !has(p.reference) })
}

// ratios has the ratio of each round.
type ratios []float64

// ratios is empty if a round has no ratio: the other rounds alone would mislead.
func (all bySide[T]) ratios(p pair, figure func(T) float64) (r ratios) {
	if len(all[p.side]) != len(all[p.reference]) {
		return nil
	}
	for round, turn := range all[p.side] {
		value, reference := figure(turn), figure(all[p.reference][round])
		if value < 0 || reference <= 0 || math.IsNaN(value/reference) {
			return nil
		}
		r = append(r, value/reference)
	}
	return r
}

// String is the median with the range.
func (r ratios) String() string {
	switch len(r) {
	case 0:
		return ""
	case 1:
		return ratioText(r[0])
	default:
		return fmt.Sprintf("%s (%s to %s)", ratioText(median(r)), ratioText(slices.Min(r)), ratioText(slices.Max(r)))
	}
}

// ratioText keeps two digits of a small ratio.
func ratioText(ratio float64) string {
	if ratio > 0 && ratio < 0.1 {
		return fmt.Sprintf("%#.2g", ratio)
	}
	return short(ratio)
}

const ratioLegend = "A ratio compares the turns of one round. The table has the median of the rounds, and their range.\n\n"

// controlVerdict says whether two clusters of etcd took the same CPU time, within 5 %. It is empty for
// a run without the control.
func controlVerdict[T any](all bySide[T], subject string, cpu func(T) float64) (verdict string, failed bool) {
	if len(all[control]) == 0 {
		return "", false
	}
	r := all.ratios(controlToEtcd, cpu)
	if len(r) == 0 {
		return fmt.Sprintf("The control fails: a turn has no %s.\n\n", subject), true
	}
	outcome := "holds"
	if failed = median(r) < 0.95 || median(r) > 1.05; failed {
		outcome = "fails"
	}
	return fmt.Sprintf("The control %s: etcd against etcd gives %.3f for the %s, and must give 1 within 5 %%.\n\n", outcome, median(r), subject), failed
}

// cache reads a file, so that both sides find theirs in memory. Some systems drop pages that were not used
// for a minute.
func cache(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, file)
	return errors.Join(err, file.Close())
}
