package main

import (
	"errors"
	"fmt"
	"os"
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

// publish replaces the page's section with the tables and the command that has made them.
func (s *setup) publish(tables string) error {
	if s.page == "" {
		return nil
	}
	rounds := "One round"
	if s.rounds > 1 {
		rounds = fmt.Sprintf("Medians of %d rounds", s.rounds)
	}
	return writeSection(s.page, s.section, fmt.Sprintf("%s%s on %s: `%s`", tables, rounds, machine(), commandLine(os.Args[1:])))
}

// localFlags name paths and ports of one machine and have no effect on the figures.
var localFlags = []string{"folder", "base-port", "page", "section", "svg", "markdown", "us", "etcd"}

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

// figure shows three digits that matter, or all digits of a large number.
func figure(v float64) string {
	if v >= 100 {
		return grouped(int(v + 0.5))
	}
	return short(v)
}
