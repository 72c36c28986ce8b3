package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"dev.etcdj/testing/kit/launch"
)

// setup is the part of the command line that all comparisons share.
type setup struct {
	paired     bool // the sides take turns, and their figures are divided
	sides      []Side
	members    []int
	rounds     int
	moreRounds bool // some figures have more than that many rounds
	warmup     time.Duration
	seconds    time.Duration
	folder     string
	basePort   int
	profile    string
	keep       bool
	page       string
	section    string
	suffixes   []string // of the sections, if the command writes several
	svg        string
}

// register adds the shared flags, with the present values of rounds, warmup, seconds and section as
// their defaults. Call the returned function after parsing.
func (s *setup) register(flags *flag.FlagSet) (finish func() error) {
	members := flags.String("members", "1", "cluster sizes, e.g. 1,3")
	chooseSides := s.registerSides(flags)
	warmup := flags.Float64("warmup", s.warmup.Seconds(), "seconds of load before the measurement")
	seconds := flags.Float64("seconds", s.seconds.Seconds(), "seconds measured in each round on each side")
	flags.IntVar(&s.rounds, "rounds", s.rounds, "how often each side is measured")
	flags.StringVar(&s.folder, "folder", filepath.Join(os.TempDir(), "etcd-j-bench"), "where the sides keep their data; must be on a real disk")
	flags.IntVar(&s.basePort, "base-port", 26000, "first of the ports used, two per member, three with TLS; 30 for each side that takes turns")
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
		}
		if s.members, err = numbers("members", *members, 1, 9); err != nil {
			return err
		}
		if err := chooseSides(); err != nil {
			return err
		}
		return s.prepare()
	}
}

// pairedFlags are the shared flags of a paired command whose work is counted in requests, not in seconds.
const pairedFlags = "only baseline release try-flags try-java-options rounds profile page section"

// someFlags is register for a command that takes only the named flags, and those that say how members start.
func (s *setup) someFlags(command, names string) (flags *flag.FlagSet, finish func() error) {
	s.seconds = turnLength
	shared := flag.NewFlagSet("", flag.ExitOnError)
	finishShared := s.register(shared)
	flags = flag.NewFlagSet("testing/bench/run "+command, flag.ExitOnError)
	for name := range strings.FieldsSeq("us etcd java-options folder base-port keep " + names) {
		flags.Var(shared.Lookup(name).Value, name, shared.Lookup(name).Usage)
	}
	return flags, func() error {
		if flags.NArg() > 0 {
			return fmt.Errorf("unexpected argument %q", flags.Arg(0))
		}
		return finishShared()
	}
}

// selectFlag adds a flag that keeps some of the items, in their own order.
func selectFlag[T any](flags *flag.FlagSet, flagName string, items *[]T, nameOf func(T) string) {
	all := *items
	var names []string
	for _, item := range all {
		names = append(names, nameOf(item))
	}
	flags.Func(flagName, "a `list` of some of "+strings.Join(names, ",")+" (default all)", func(list string) error {
		chosen := strings.Split(list, ",")
		for _, name := range chosen {
			if !slices.Contains(names, name) {
				return fmt.Errorf("%q is not one of %s", name, strings.Join(names, ", "))
			}
		}
		*items = slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !slices.Contains(chosen, nameOf(item)) })
		return nil
	})
}

// registerSides adds the flags that say what is compared. Call the returned function after parsing.
func (s *setup) registerSides(flags *flag.FlagSet) (choose func() error) {
	only := flags.String("only", "", "which servers are measured: us, etcd or both (default both)")
	ourCommand := flags.String("us", os.Getenv("ETCDJ_BENCH_US"), "command that starts etcd-j; a script must exec the JVM")
	theirCommand := flags.String("etcd", os.Getenv("ETCDJ_BENCH_ETCD"), "command that starts real etcd")
	baselineCommand := flags.String("baseline", "", "`command` that starts another build of etcd-j, which is measured as one more side")
	release := flags.String("release", "", "a released `commit`, or last, which is built and measured as the baseline")
	javaOptions := flags.String("java-options", "", "extra JVM options for etcd-j and the baseline")
	var withControl bool
	var tryFlags, tryJavaOptions string
	if s.paired {
		const tried = " for etcd-j and not for the baseline, which is the same build unless --baseline names another"
		flags.BoolVar(&withControl, "control", false, "add a second cluster of etcd, and fail unless its CPU time is within 5 % of the first one's")
		flags.StringVar(&tryFlags, "try-flags", "", "`flags`"+tried)
		flags.StringVar(&tryJavaOptions, "try-java-options", "", "JVM `options`"+tried)
	}
	add := func(name, command string, env ...string) {
		side := Side{Name: name, Command: strings.Fields(command), Env: env}
		if s.paired {
			side.PortOffset = portsPerSide * len(s.sides)
		}
		s.sides = append(s.sides, side)
	}
	return func() (err error) {
		tries := tryFlags != "" || tryJavaOptions != ""
		switch {
		case !slices.Contains([]string{"", "us", "etcd", "both"}, *only):
			return fmt.Errorf("--only: %q is not us, etcd or both", *only)
		case withControl && *only == "us":
			return errors.New("--control needs etcd, which --only us leaves out")
		case tries && *only == "etcd":
			return errors.New("--try-flags and --try-java-options need etcd-j, which --only etcd leaves out")
		case *release != "" && *baselineCommand != "":
			return errors.New("--release and --baseline both name the baseline")
		case *release != "":
			if *baselineCommand, err = releaseLauncher(*release); err != nil {
				return err
			}
		}
		if *only != "us" {
			add(theirs, *theirCommand)
		}
		if withControl {
			add(control, *theirCommand)
		}
		env := "ETCDJ_JAVA_OPTIONS=" + cmp.Or(*javaOptions, os.Getenv("ETCDJ_JAVA_OPTIONS"))
		if *baselineCommand != "" || tries {
			add(baseline, cmp.Or(*baselineCommand, *ourCommand), env)
		}
		if *only != "etcd" {
			add(us, *ourCommand+" "+tryFlags, strings.TrimSpace(env+" "+tryJavaOptions))
		}
		return nil
	}
}

// makeStartupCache does for the baseline what testing/bench/run does for this checkout. Otherwise the
// baseline would start without its cache, and make it during the first turns.
func makeStartupCache(side Side) error {
	help := exec.Command(side.Command[0], slices.Concat(side.Command[1:], []string{"--help"})...)
	help.Env = append(os.Environ(), "ETCDJ_START_CACHE="+cmp.Or(os.Getenv("ETCDJ_START_CACHE"), "wait"))
	if output, err := help.CombinedOutput(); err != nil {
		return fmt.Errorf("cannot run the %s: %w: %s", side.Name, err, output)
	}
	return nil
}

// prepare finds what would make the run fail only at its end, and creates the folders.
func (s *setup) prepare() (err error) {
	for _, side := range s.sides {
		if len(side.Command) == 0 {
			return fmt.Errorf("no command for %s: start the bench by testing/bench/run", side.Name)
		}
		if side.Name == baseline {
			if err := makeStartupCache(side); err != nil {
				return err
			}
		}
	}
	if s.page != "" {
		suffixes := s.suffixes
		if suffixes == nil {
			suffixes = []string{""}
		}
		for _, suffix := range suffixes {
			if err := checkSection(s.page, s.section+suffix); err != nil {
				return err
			}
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
	return launch.CheckDisk(s.folder)
}

// dataDir depends on the ports, so that runs at the same time do not delete each other's data.
func (s *setup) dataDir(side Side) string {
	return filepath.Join(s.folder, fmt.Sprint("data-", s.basePort+side.PortOffset))
}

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
