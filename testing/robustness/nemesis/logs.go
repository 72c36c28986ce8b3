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

	"dev.etcdj/nemesis/check"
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
	// A stopping member interrupts its last upload after 3 s, which a slow disk can exceed.
	abortedUpload = regexp.MustCompile(`"msg":"failed to upload the last entries","error":` +
		`"java\.(nio\.channels\.ClosedByInterrupt|io\.InterruptedIO)Exception`)
	// Members log these when their stores differ.
	corruptionText = regexp.MustCompile(`(?i)found data inconsistency|found different hash|Detected (compaction hash mismatch|log entries that)`)
)

// unexpectedIn returns what is wrong with a line of a member's log, or "". stopping is true once the
// member has said that it stops without its last upload.
func unexpectedIn(line string, stopping bool) string {
	if stopping && abortedUpload.MatchString(line) {
		return ""
	}
	// Whether a member may exit for a full disk is decided at its exit.
	if fullDiskText.MatchString(line) {
		return ""
	}
	if corruptionText.MatchString(line) {
		return "corruption"
	}
	var fields struct{ Msg, Error, Stacktrace string }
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
			stopping := false
			for line := range strings.Lines(string(text)) {
				stopping = stopping || strings.Contains(line, "stopping before the last upload")
				lines++
				snapshots += strings.Count(line, `"msg":"applied snapshot"`)
				elections += strings.Count(line, "became leader")
				if match := errorMessage.FindStringSubmatch(line); match != nil {
					errorMessages[match[1]] = true
				}
				if strings.HasSuffix(log, releaseLogSuffix) && releaseShutdownFault.MatchString(line) {
					continue
				}
				if what := unexpectedIn(line, stopping); what != "" && !seen[what] {
					seen[what] = true
					errs = append(errs, fmt.Errorf("%s, first in %s: %.300s", what, name, strings.TrimSpace(line)))
				}
			}
		}
	}
	return check.Result{Name: "the logs show no unexpected exception", Err: errors.Join(errs...),
		Detail: fmt.Sprintf("%d lines, with %d elections won and %d snapshots installed; the messages of level error are %q",
			lines, elections, snapshots, slices.Sorted(maps.Keys(errorMessages)))}
}
