package history

import (
	"errors"
	"strings"
	"testing"
)

func TestAuditsOfAWriteOnceKey(t *testing.T) {
	once, twice := []keyValue{{Key: "k", Create: 5, Mod: 5, Version: 1}}, []keyValue{{Key: "k", Create: 5, Mod: 6, Version: 2}}
	for name, c := range map[string]struct {
		put       operation
		audits    [][]keyValue
		violation string
	}{
		"acknowledged":          {operation{Outcome: acknowledged, Revision: 5}, [][]keyValue{once, nil}, ""},
		"timed out and late":    {operation{Outcome: unknown}, [][]keyValue{nil, once}, ""},
		"refused":               {operation{Outcome: refused}, [][]keyValue{nil}, ""},
		"doubled":               {operation{Outcome: acknowledged, Revision: 5}, [][]keyValue{twice}, "2 times"},
		"timed out and doubled": {operation{Outcome: unknown}, [][]keyValue{twice}, "2 times"},
		"doubled late":          {operation{Outcome: acknowledged, Revision: 5}, [][]keyValue{once, once}, "written again"},
		"lost":                  {operation{Outcome: acknowledged, Revision: 5}, [][]keyValue{nil}, "is lost"},
		"at another revision":   {operation{Outcome: acknowledged, Revision: 4}, [][]keyValue{once}, "applied at revision 5"},
		"refused and applied":   {operation{Outcome: refused}, [][]keyValue{once}, "applied at revision 5"},
	} {
		l := onceLedger{unseen: map[string]operation{"k": c.put}, acknowledged: 1}
		for _, stored := range c.audits {
			l.audit(stored)
		}
		err := l.verdict().Err
		if c.violation == "" && err != nil || c.violation != "" && !(errors.Is(err, ErrViolation) && strings.Contains(err.Error(), c.violation)) {
			t.Errorf("%s: got %v, want %q", name, err, c.violation)
		}
	}
}
