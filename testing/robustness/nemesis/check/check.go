// Package check holds the result of one check of a nemesis run.
package check

// Result is one line of a run's verdict.
type Result struct {
	// Name says what was checked.
	Name string
	// Err is nil if the check passed.
	Err error
	// Detail gives the counts that show that the check had something to check.
	Detail string
}
