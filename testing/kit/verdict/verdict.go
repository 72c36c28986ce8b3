// Package verdict prints the checks of a suite in the form that .ci/run counts.
//
//	verdict.Exit(verdict.Conclude([]verdict.Check{verdict.Must("no lease is lost", lost == 0, "%d were", lost)}))
package verdict

import (
	"errors"
	"fmt"
	"os"
)

// Check is one condition of the verdict. It has passed when Problem is empty.
type Check struct{ Name, Problem, Example string }

// Must returns a check that has the problem unless the condition holds.
func Must(name string, holds bool, problem string, args ...any) Check {
	if holds {
		return Check{Name: name}
	}
	return Check{Name: name, Problem: fmt.Sprintf(problem, args...)}
}

// About puts the subject before the name of each check.
func About(subject string, checks ...Check) []Check {
	for i := range checks {
		checks[i].Name = subject + ": " + checks[i].Name
	}
	return checks
}

// Describe returns the problem with its example.
func (c Check) Describe() string {
	if c.Example == "" {
		return c.Problem
	}
	return fmt.Sprintf("%s (%s)", c.Problem, c.Example)
}

// Print prints the check's line, and returns whether it has passed.
func (c Check) Print() bool {
	if c.Problem == "" {
		fmt.Println("ok", c.Name)
	} else {
		fmt.Printf("FAILED %s: %s\n", c.Name, c.Describe())
	}
	return c.Problem == ""
}

// Conclude prints the checks and their count, and returns ErrReported if one has failed.
func Conclude(checks []Check) error {
	failed := 0
	for _, c := range checks {
		if !c.Print() {
			failed++
		}
	}
	fmt.Printf("%d passed, %d failed\n", len(checks)-failed, failed)
	if failed > 0 {
		return ErrReported
	}
	return nil
}

// ErrReported makes Exit print no further message.
var ErrReported = errors.New("the failure is already reported")

// Exit ends the program, with status 1 if there is an error.
func Exit(err error) {
	if err == nil {
		os.Exit(0)
	}
	if !errors.Is(err, ErrReported) {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(1)
}
