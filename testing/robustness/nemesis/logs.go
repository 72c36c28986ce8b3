package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"dev.etcdj/testing/robustness/nemesis/check"
)

var (
	javaThrowable = regexp.MustCompile(`\b(?:[a-z][a-z0-9]*\.)+[\w$]*(?:Exception|Error|InvariantViolation)\b`)
	// The faults cause these: connections fail, and peers do not respond.
	networkThrowable = regexp.MustCompile(`^(java\.net\.\w+|java\.nio\.channels\.ClosedChannelException|` +
		`java\.util\.concurrent\.TimeoutException|javax\.net\.ssl\.SSL\w*Exception|` +
		`io\.netty\.[\w.$]*(Connect|NativeIo|ClosedChannel|Timeout|NoRouteToHost)\w*Exception)$`)
	// The cause of one of these is judged in its place.
	wrapperThrowable = regexp.MustCompile(`^java\.util\.concurrent\.(Completion|Execution)Exception$`)
	// These are expected only in a line about another member.
	streamThrowable = regexp.MustCompile(`^java\.io\.(IO|EOF)Exception$`)
	peerText        = regexp.MustCompile(`\bpeer\b|database snapshot`)
	errorMessage    = regexp.MustCompile(`^\{"level":"error".*?"msg":"([^"]{1,100})`)
	// The faults cause these errors: a snapshot's connection breaks, and a pause stops the event loops.
	expectedErrors = []string{"failed to save incoming database snapshot", "event loop makes no progress"}
	// A stopping member interrupts its last upload after 3 s, which a slow disk can exceed.
	abortedUpload = regexp.MustCompile(`"msg":"failed to upload the last entries","error":` +
		`"java\.(nio\.channels\.ClosedByInterrupt|io\.InterruptedIO)Exception`)
	// Members log these when their stores differ.
	corruptionText = regexp.MustCompile(`(?i)found data inconsistency|found different hash|Detected (compaction hash mismatch|log entries that)`)
)

// logContext is what was happening to a member when it wrote a line.
type logContext struct {
	// stopping is true once the member has said that it stops without its last upload.
	stopping bool
	// diskFull is true during a full disk and its aftermath.
	diskFull bool
	// realEtcd is true for etcd, which logs many effects of the faults as errors.
	realEtcd bool
}

// logPosition is a place in a member's logs. The timestamps cannot serve, because the clocks jump.
type logPosition struct {
	log    string
	offset int64
}

func (p logPosition) before(other logPosition) bool {
	return p.log < other.log || p.log == other.log && p.offset < other.offset
}

// logSpan is a part of a member's logs. Its end is nil while it lasts.
type logSpan struct {
	start logPosition
	end   *logPosition
}

func (s *logSpan) contains(p logPosition) bool {
	return !p.before(s.start) && (s.end == nil || p.before(*s.end))
}

// logEndLocked returns the position of the member's next line.
func (m *member) logEndLocked() *logPosition {
	end := &logPosition{log: m.process.Log}
	if info, err := os.Stat(end.log); err == nil {
		end.offset = info.Size()
	}
	return end
}

func (m *member) hadFullDiskAt(p logPosition) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.fullDiskSpans, func(s *logSpan) bool { return s.contains(p) })
}

// unexpectedIn returns what is wrong with a line of a member's log, or "".
func unexpectedIn(line string, during logContext) string {
	if corruptionText.MatchString(line) {
		return "corruption"
	}
	if during.stopping && abortedUpload.MatchString(line) {
		return ""
	}
	// The history stops writing before the disk is full.
	if fullDiskText.MatchString(line) || strings.Contains(line, "the disk has less than 16 MiB free") {
		if during.diskFull {
			return ""
		}
		return "a full disk that no fault caused"
	}
	var fields struct{ Level, Msg, Error, Stacktrace string }
	if json.Unmarshal([]byte(line), &fields) == nil {
		line = fields.Msg + "\n" + fields.Error + "\n" + fields.Stacktrace
	}
	for part := range strings.Lines(line) {
		if strings.HasPrefix(strings.TrimSpace(part), "at ") {
			continue
		}
		for _, name := range javaThrowable.FindAllString(part, -1) {
			fromPeer := streamThrowable.MatchString(name) && peerText.MatchString(fields.Msg)
			if !networkThrowable.MatchString(name) && !wrapperThrowable.MatchString(name) && !fromPeer {
				return name
			}
		}
	}
	// A fatal line precedes an exit, which exitCause judges.
	if fields.Level == "error" && !during.realEtcd && !slices.Contains(expectedErrors, fields.Msg) {
		return fmt.Sprintf("the error %q", fields.Msg)
	}
	return ""
}

// checkLogs reads the logs of all starts of all members.
func checkLogs(folder string, members []*member) check.Result {
	var errs []error
	seen, errorMessages := map[string]bool{}, map[string]bool{}
	lines, snapshots, elections := 0, 0, 0
	for _, m := range members {
		logs, _ := filepath.Glob(filepath.Join(m.folder, "*.log"))
		for _, log := range logs {
			text, err := os.ReadFile(log)
			errs = append(errs, err)
			name, _ := filepath.Rel(folder, log)
			during, position := logContext{realEtcd: m.realEtcd}, logPosition{log: log}
			for line := range strings.Lines(string(text)) {
				during.diskFull = m.hadFullDiskAt(position)
				position.offset += int64(len(line))
				during.stopping = during.stopping || strings.Contains(line, "stopping before the last upload")
				lines++
				snapshots += strings.Count(line, `"msg":"applied snapshot"`)
				elections += strings.Count(line, "became leader")
				if match := errorMessage.FindStringSubmatch(line); match != nil {
					errorMessages[match[1]] = true
				}
				if what := unexpectedIn(line, during); what != "" && !seen[what] {
					seen[what] = true
					errs = append(errs, fmt.Errorf("%s, first in %s: %.300s", what, name, strings.TrimSpace(line)))
				}
			}
		}
	}
	return check.Result{Name: "the logs show no unexpected error or exception", Err: errors.Join(errs...),
		Detail: fmt.Sprintf("%d lines, with %d elections won and %d snapshots installed; the messages of level error are %q",
			lines, elections, snapshots, slices.Sorted(maps.Keys(errorMessages)))}
}
