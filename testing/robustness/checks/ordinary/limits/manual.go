package limits

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// triedRules are the rules of testing/conformance/rules/limits.md that the checks reach.
	triedRules = []int{1, 2, 4, 65, 96, 200}
	// otherRules bound a time, or something that no request of a client can reach in 512 MiB.
	otherRules = []int{3, 5, 6, 10, 12, 13, 14, 22, 23, 24, 27, 30, 31, 44, 45, 47, 49, 50, 51, 60}
)

// manual has the limits as the pages state them.
type manual struct {
	proposalBytes, messageBytes, headerBytes int
	// rows has the table of limits in sizing.md.
	rows map[string]bounds
}

// bounds enclose a limit: least must be served, and most must be refused.
type bounds struct{ least, most int }

var (
	ruleHeading = regexp.MustCompile(`(?m)^### LIM-(\d+)`)
	tableRow    = regexp.MustCompile("(?m)^\\| `?([^|`]+)`? \\|.*\\| (.*) \\|$")
	figure      = regexp.MustCompile(`(\d[\d,]*)(?: ([KM])iB)?`)
)

// readManual fails if a page has a limit that this package does not know.
func readManual(root string) (*manual, error) {
	var problems []error
	page := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		problems = append(problems, err)
		return string(text)
	}
	after := func(text, words string) int {
		_, rest, _ := strings.Cut(text, words)
		if found := figures(rest); len(found) > 0 {
			return found[0]
		}
		problems = append(problems, fmt.Errorf("the manual has no figure after %q", words))
		return 0
	}
	rules := page("testing/conformance/rules/limits.md")
	m := &manual{proposalBytes: after(rules, "An encoded proposal may have"), rows: map[string]bounds{},
		headerBytes: after(page("testing/conformance/differences.md"), "Request metadata and")}
	m.messageBytes = m.proposalBytes + after(rules, "A received message may have LIM-1 plus")
	for _, heading := range ruleHeading.FindAllStringSubmatch(rules, -1) {
		if number, _ := strconv.Atoi(heading[1]); !slices.Contains(slices.Concat(triedRules, otherRules), number) {
			problems = append(problems, fmt.Errorf("LIM-%d is not covered: add it to testing/robustness/checks/ordinary/limits/manual.go", number))
		}
	}

	_, section, _ := strings.Cut(page("docs/operating/sizing.md"), "\n## Limits\n")
	section, _, _ = strings.Cut(section, "\n#")
	for i, row := range tableRow.FindAllStringSubmatch(section, -1) {
		name, stated := row[1], figures(row[2])
		if i == 0 {
			continue // the table's head
		}
		if name != "request_fields" && !slices.ContainsFunc(storedLimits, func(l storedLimit) bool { return l.name == name }) {
			problems = append(problems, fmt.Errorf("the limit %q is not covered: add it to testing/robustness/checks/ordinary/limits/stored.go", name))
		}
		// The figures are for 1 GiB. Half of that memory leaves between a third and a half of the heap.
		if m.rows[name] = (bounds{}); len(stated) > 0 {
			m.rows[name] = bounds{slices.Min(stated) / 3, slices.Max(stated) / 2}
		}
	}
	for _, l := range storedLimits {
		if _, ok := m.rows[l.name]; !ok {
			problems = append(problems, fmt.Errorf("sizing.md does not state the limit %q", l.name))
		}
	}
	return m, errors.Join(problems...)
}

func figures(text string) (all []int) {
	for _, found := range figure.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(strings.ReplaceAll(found[1], ",", ""))
		all = append(all, n<<map[string]int{"K": 10, "M": 20}[found[2]])
	}
	return all
}

const (
	// envelopeBytes is more than what a member adds to a request when it proposes it.
	envelopeBytes = 256
	// ownHeaderBytes is more than the headers that gRPC itself sends.
	ownHeaderBytes = 1 << 10
)

// statedEdges are where the searches begin.
func (m *manual) statedEdges() map[kind][]int {
	sizes := []int{m.proposalBytes - envelopeBytes, m.proposalBytes, m.messageBytes}
	headers := []int{m.headerBytes - ownHeaderBytes, m.headerBytes}
	return map[kind][]int{fieldBytes: sizes, unknownBytes: sizes, headerBytes: headers, headerCount: headers}
}
