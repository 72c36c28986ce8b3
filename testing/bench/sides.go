package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// setup is the part of the command line that all comparisons share.
type setup struct {
	sides    []Side
	members  []int
	rounds   int
	warmup   time.Duration
	seconds  time.Duration
	folder   string
	basePort int
	profile  string
	keep     bool
	page     string
	section  string
	svg      string
}

// register adds the shared flags, with the present values of rounds, warmup, seconds and section as
// their defaults. Call the returned function after parsing.
func (s *setup) register(flags *flag.FlagSet) (finish func() error) {
	members := flags.String("members", "1", "cluster sizes, e.g. 1,3")
	only := flags.String("only", "", "which servers are measured: us, etcd or both (default both)")
	ourCommand := flags.String("us", os.Getenv("ETCDJ_BENCH_US"), "command that starts etcd-j; a script must exec the JVM")
	theirCommand := flags.String("etcd", os.Getenv("ETCDJ_BENCH_ETCD"), "command that starts real etcd")
	baselineCommand := flags.String("baseline", "", "`command` that starts another build of etcd-j, which is measured as one more side")
	javaOptions := flags.String("java-options", "", "extra JVM options for etcd-j")
	warmup := flags.Float64("warmup", s.warmup.Seconds(), "seconds of load before the measurement")
	seconds := flags.Float64("seconds", s.seconds.Seconds(), "seconds measured per case and round")
	flags.IntVar(&s.rounds, "rounds", s.rounds, "how often each side is started and measured")
	flags.StringVar(&s.folder, "folder", filepath.Join(os.TempDir(), "etcd-j-bench"), "where both sides keep their data; must be on a real disk")
	flags.IntVar(&s.basePort, "base-port", 26000, "first of the ports used, two per member, three with TLS")
	flags.StringVar(&s.profile, "profile", "", "`folder` for CPU profiles of etcd-j, one per case")
	flags.BoolVar(&s.keep, "keep", false, "leave the last servers' data and output in the folder")
	flags.StringVar(&s.page, "page", "", "Markdown `file` whose section gets the tables, e.g. docs/performance.md")
	flags.StringVar(&s.section, "section", s.section, "`name` in the markers <!-- bench:name --> and <!-- /bench:name --> of the page")
	flags.StringVar(&s.svg, "svg", "", "`file` to draw the headline figures to")

	return func() (err error) {
		s.warmup = time.Duration(*warmup * float64(time.Second))
		s.seconds = time.Duration(*seconds * float64(time.Second))
		switch {
		case flags.NArg() > 0:
			return fmt.Errorf("unexpected argument %q", flags.Arg(0))
		case s.rounds < 1 || s.seconds <= 0 || s.warmup < 0:
			return errors.New("--rounds and --seconds must be positive, and --warmup must not be negative")
		case !slices.Contains([]string{"", "us", "etcd", "both"}, *only):
			return fmt.Errorf("--only: %q is not us, etcd or both", *only)
		}
		if s.members, err = numbers("members", *members, 1, 9); err != nil {
			return err
		}
		if *only != "us" {
			s.sides = append(s.sides, Side{Name: theirs, Command: strings.Fields(*theirCommand)})
		}
		var env []string
		if *javaOptions != "" {
			env = []string{"ETCDJ_JAVA_OPTIONS=" + *javaOptions}
		}
		if *baselineCommand != "" {
			s.sides = append(s.sides, Side{Name: baseline, Command: strings.Fields(*baselineCommand), Env: env})
		}
		if *only != "etcd" {
			s.sides = append(s.sides, Side{Name: us, Command: strings.Fields(*ourCommand), Env: env})
		}
		return s.prepare()
	}
}

// prepare finds what would make the run fail only at its end, and creates the folders.
func (s *setup) prepare() (err error) {
	for _, side := range s.sides {
		if len(side.Command) == 0 {
			return fmt.Errorf("no command for %s: start the bench by testing/bench/run", side.Name)
		}
	}
	if s.page != "" {
		if err := checkSection(s.page, s.section); err != nil {
			return err
		}
	}
	if s.svg != "" {
		if err := os.MkdirAll(filepath.Dir(s.svg), 0o755); err != nil {
			return err
		}
	}
	if s.profile != "" {
		if s.profile, err = filepath.Abs(s.profile); err != nil {
			return err
		}
		if err := os.MkdirAll(s.profile, 0o755); err != nil {
			return err
		}
	}
	if s.folder, err = filepath.Abs(s.folder); err != nil {
		return err
	}
	return checkDisk(s.folder)
}

// sidesOf returns the sides in the order of a round. The side that begins changes with each round,
// so that a machine that grows slower or faster favours neither.
func (s *setup) sidesOf(round int) []Side {
	sides := slices.Clone(s.sides)
	if round%2 == 1 {
		slices.Reverse(sides)
	}
	return sides
}

// dataDir depends on the ports, so that runs at the same time do not delete each other's data.
func (s *setup) dataDir() string { return filepath.Join(s.folder, fmt.Sprint("data-", s.basePort)) }

func numbers(flagName, list string, lowest, highest int) (all []int, err error) {
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < lowest || n > highest {
			return nil, fmt.Errorf("--%s: %q is not a number from %d to %d", flagName, text, lowest, highest)
		}
		all = append(all, n)
	}
	return all, nil
}
