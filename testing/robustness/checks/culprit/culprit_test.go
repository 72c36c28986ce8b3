package culprit

import (
	"encoding/json"
	"testing"
)

func answer(t *testing.T, text string) (a Answer) {
	if err := json.Unmarshal([]byte(text), &a); err != nil {
		t.Fatal(err)
	}
	return a
}

// The first answer of each culprit names it, and the others do not.
func TestOnlyTheRightAnswerNamesACulprit(t *testing.T) {
	answers := map[string][]string{
		"a watcher that does not read": {
			`{"entries": [{"address": "127.0.0.2:4000", "stalled_seconds": 1.5}]}`,
			`{"entries": [{"address": "127.0.0.2:4000", "stalled_seconds": 0}]}`,
			`{"entries": [{"address": "127.0.0.1:4000", "stalled_seconds": 1.5}]}`},
		"a hot key": {
			`{"entries": [{"name": "/registry/configmaps/team-0000/hot"}]}`,
			`{"entries": [{"name": "/registry/pods/"}, {"name": "/registry/configmaps/team-0000/hot"}]}`},
		"a growing prefix": {
			`{"entries": [{"name": "/registry/example.org/reports/"}]}`,
			`{"entries": [{"name": "/registry/"}]}`},
		"a client that lists in a loop": {
			`{"entries": [{"name": "127.0.0.4:4000"}]}`,
			`{"entries": [{"name": "127.0.0.40:4000"}]}`},
		"a slow disk": {
			`{"findings": [{"check": "lagging", "member": "m2"}, {"check": "slow-disk", "member": "m2"}]}`,
			`{"findings": [{"check": "lagging", "member": "m2"}]}`,
			`{"findings": [{"check": "slow-disk", "member": "m1"}]}`,
			`{"findings": [{"check": "slow-disk", "member": "m2"}, {"check": "slow-disk", "member": "m1"}]}`},
	}
	for _, c := range All {
		for i, text := range append(answers[c.Name], `{}`) {
			if err := c.Named(Scene{Member: "m2"}, answer(t, text)); (err == nil) != (i == 0) {
				t.Errorf("%s: %s gives %v", c.Name, text, err)
			}
		}
	}
}

func TestHealthyMeansThatDoctorSaysSoAndFindsNothing(t *testing.T) {
	for text, want := range map[string]bool{`{"healthy": true, "findings": []}`: true, `{}`: false, `{"healthy": true, "findings": [{}]}`: false} {
		if err := answer(t, text).NothingFound(); (err == nil) != want {
			t.Errorf("%s gives %v", text, err)
		}
	}
}

func TestTheHistoryMustNameTheCulpritAndItsEnd(t *testing.T) {
	for entry, want := range map[Incident]bool{
		{"slow-disk", "The disk of m2 was slow.", true, true}:  true,
		{"slow-disk", "The disk of m2 was slow.", true, false}: false,
		{"slow-disk", "The disk of m1 was slow.", true, true}:  false,
		{"slow-requests", "m2 responded slowly.", true, true}:  false,
	} {
		history := History{Members: []string{"m2"}, Entries: []Incident{entry}}
		if err := All[len(All)-1].Remembered(Scene{Member: "m2"}, history); (err == nil) != want || history.NoTrouble(1) == nil {
			t.Errorf("%v gives %v", entry, err)
		}
	}
	if (History{}).NoTrouble(1) == nil {
		t.Error("a missing history counts as a healthy one")
	}
}
