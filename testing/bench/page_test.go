package main

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dev.etcdj/testing/kit/replay"
)

func TestOnlyTheNamedSectionIsReplaced(t *testing.T) {
	file := filepath.Join(t.TempDir(), "page.md")
	page := "a\n<!-- bench:x-y -->\nkept\n<!-- /bench:x-y -->\n<!-- bench:x -->%s<!-- /bench:x -->\n<!-- bench:open -->\nz\n"
	if err := os.WriteFile(file, []byte(strings.Replace(page, "%s", "\nold\n", 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"first", "second\n"} {
		if err := writeSection(file, "x", content); err != nil {
			t.Fatal(err)
		}
	}
	for _, section := range []string{"absent", "open", ""} {
		if writeSection(file, section, "lost") == nil {
			t.Errorf("no error for the section %q", section)
		}
	}
	if got, _ := os.ReadFile(file); string(got) != strings.Replace(page, "%s", "\n\nsecond\n\n", 1) {
		t.Errorf("the page is now:\n%s", got)
	}
}

func TestCommandLineLeavesOutLocalFlags(t *testing.T) {
	got := commandLine([]string{"replay", "--tls", "--page", "p.md", "--page-size", "5", "-us=/x", "--member-flags", "--a b"})
	if want := "testing/bench/run replay --tls --page-size 5 --member-flags '--a b'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPageHasMediansAndNoTargets(t *testing.T) {
	result := &Result{}
	for _, ops := range []uint64{9000, 1000, 2000} {
		result.Add(Sample{Ops: ops, Elapsed: time.Second, Usage: Usage{CPU: time.Second}, Extras: []Extra{{"pause", "ms", float64(ops)}}})
	}
	row := &Row{Case: Case{About: "put", Factor: 4, Wanted: map[string]Bound{"pause": {Max: 1}}}, Sides: map[string]*Result{us: result}}
	row.Case.Headline = "pause"
	page := casesPage([]*Row{row}, []Side{{Name: us}})
	wantText(t, page, "| put: operations per second | 2,000 |", "| put: CPU per operation, µs | 500 |", "| put: pause, ms | 2,000 |", "| put: failed requests | 0 |")
	if strings.Contains(page, "wanted") || strings.Contains(page, "missed") {
		t.Errorf("want no targets in:\n%s", page)
	}
}

// wantText ignores how wide the spaces are.
func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(text), " "), part) {
			t.Errorf("want %s in:\n%s", part, text)
		}
	}
}

func TestBarsAreProportional(t *testing.T) {
	svg := chart([]string{"a < b"}, []comparison{{"lag", "ms", []bar{{theirs, 2000}, {us, 1000}}}})
	var parsed struct {
		Texts []string `xml:"text"`
		Rects []struct {
			Width int `xml:"width,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal([]byte(svg), &parsed); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(parsed.Texts, "|"); got != "a < b|lag|etcd|2,000 ms|etcd-j|1,000 ms" || parsed.Rects[1].Width != 2*parsed.Rects[2].Width {
		t.Errorf("got %s and %v", got, parsed.Rects)
	}
}

func TestLagWithoutEventsIsNotZero(t *testing.T) {
	if got := figure(played{Result: &replay.Result{}}.lagP99()); got != "never" {
		t.Errorf("got %s", got)
	}
}
