package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// splitPage returns the page up to the end of the section's opening marker, and from its closing marker on.
func splitPage(file, section string) (before, after string, err error) {
	if section == "" {
		return "", "", errors.New("--page needs --section")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", "", err
	}
	opening, closing := "<!-- bench:"+section+" -->", "<!-- /bench:"+section+" -->"
	before, rest, _ := strings.Cut(string(text), opening)
	_, after, found := strings.Cut(rest, closing)
	if !found {
		return "", "", fmt.Errorf("%s has no %s followed by %s", file, opening, closing)
	}
	return before + opening, closing + after, nil
}

func checkSection(file, section string) error {
	_, _, err := splitPage(file, section)
	return err
}

func writeSection(file, section, content string) error {
	before, after, err := splitPage(file, section)
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(before+"\n\n"+strings.TrimSpace(content)+"\n\n"+after), 0o644)
}

// publish draws the chart, and replaces the page's section with the chart, the tables and the command
// that has made them. The first line of the chart's heading is its title.
func (s *setup) publish(tables string, heading []string, headlines []comparison) error {
	conditions := "One round on " + machine()
	if s.moreRounds {
		conditions = fmt.Sprintf("Medians of %d or more rounds on %s", s.rounds, machine())
	} else if s.rounds > 1 {
		conditions = fmt.Sprintf("Medians of %d rounds on %s", s.rounds, machine())
	}
	if s.svg != "" {
		if err := os.WriteFile(s.svg, []byte(chart(append(heading, conditions+"."), headlines)), 0o644); err != nil {
			return err
		}
	}
	if s.page == "" {
		return nil
	}
	content := fmt.Sprintf("%s%s: `%s`", tables, conditions, commandLine(os.Args[1:]))
	if s.svg != "" {
		from, err1 := filepath.Abs(filepath.Dir(s.page))
		to, err2 := filepath.Abs(s.svg)
		link, err3 := filepath.Rel(from, to)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		content = fmt.Sprintf("![%s: a bar chart of figures from the table below](%s)\n\n%s", heading[0], link, content)
	}
	return writeSection(s.page, s.section, content)
}

// publishPart is publish for one of several sections, which has no chart.
func (s setup) publishPart(section string, rounds int, tables string) error {
	s.section, s.rounds, s.svg = section, rounds, ""
	return s.publish(tables, nil, nil)
}

// localFlags name paths and ports of one machine, so a page leaves them out.
var localFlags = []string{"folder", "base-port", "page", "section", "restarts-section", "svg", "markdown", "us", "etcd", "utl", "results"}

func commandLine(args []string) string {
	words := []string{"testing/bench/run"}
	for i := 0; i < len(args); i++ {
		word := args[i]
		name, _, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		switch {
		case strings.HasPrefix(word, "-") && slices.Contains(localFlags, name):
			if !hasValue {
				i++
			}
		case strings.Contains(word, " "):
			words = append(words, "'"+word+"'")
		default:
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

// median is the middle value, or the mean of the two in the middle.
func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func medianOf[T any](rounds []T, figure func(T) float64) float64 {
	var values []float64
	for _, round := range rounds {
		values = append(values, figure(round))
	}
	return median(values)
}

// grouped writes 150000 as 150,000.
func grouped(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), n%1000)
}

// figure shows three digits that matter, or all digits of a large number. An infinite time is "never".
func figure(v float64) string {
	if math.IsInf(v, 1) {
		return "never"
	}
	if v >= 100 {
		return grouped(int(v + 0.5))
	}
	return short(v)
}
