package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"
)

// collections is what the garbage collectors of a cluster have logged.
type collections struct {
	paused   time.Duration
	markings int
}

func (c collections) minus(before collections) collections {
	return collections{c.paused - before.paused, c.markings - before.markings}
}

var pauseLine = regexp.MustCompile(`GC\(\d+\) Pause (\w+) .* ([0-9.]+ms)\n`)

// add counts the pauses in a log of -Xlog:gc. Each marking of G1 has one remark, or is a full collection.
func (c *collections) add(log string) error {
	for line := range strings.Lines(log) {
		if pause := pauseLine.FindStringSubmatch(line); pause != nil {
			length, err := time.ParseDuration(pause[2])
			if err != nil {
				return fmt.Errorf("the collector's log: %w", err)
			}
			c.paused += length
			if pause[1] == "Remark" || pause[1] == "Full" {
				c.markings++
			}
		}
	}
	return nil
}

// collectionsOf sums the logs of all members since their start. It is zero unless the side has LogsCollector.
func collectionsOf(c *Cluster) (all collections, err error) {
	if !c.Side.LogsCollector {
		return all, nil
	}
	for _, m := range c.Members {
		log, err := os.ReadFile(m.CollectorLog())
		if err == nil {
			err = all.add(string(log))
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// collectorRows are sums over the rounds, because a median could miss the markings.
func (t *replayTable) collectorRows() {
	sum := func(label string, value func(played) float64) {
		t.row(label+", all members and rounds", func(side string) string {
			if isEtcd(Side{Name: side}) {
				return ""
			}
			return figure(total(t.runs[side], value))
		}, func(p pair) string {
			reference := total(t.runs[p.reference], value)
			if reference == 0 {
				return ""
			}
			return ratioText(total(t.runs[p.side], value) / reference)
		})
	}
	sum("the collector's pauses in ms", func(p played) float64 { return inMillis(p.collections.paused) })
	sum("the collector's markings", func(p played) float64 { return float64(p.collections.markings) })
}
