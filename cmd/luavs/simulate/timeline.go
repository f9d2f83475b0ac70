package simulate

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/internal/textfmt"
	"luavs/luaapi/bind/misuse"
)

// The timeline has what happened in a story: the steps of the test, the calls of the policy, and the log of each daemon.

// maxRecorded bounds the lines and the calls that a story keeps: the newest ones.
const maxRecorded = 100_000

// appendRecent appends an item, and drops the oldest one if there would be more than [maxRecorded].
func appendRecent[T any](items []T, item T) []T {
	if len(items) == maxRecorded {
		items = items[1:]
	}
	return append(items, item)
}

// A timeline has what happened in a story. It has the logs of the daemons, too. Any goroutine may use it.
type timeline struct {
	mu      sync.Mutex
	began   time.Time
	lines   []timelineLine
	faults  []string // that fail the test, unless it expects them
	gaps    []string // where the story says less about the daemon than it seems to
	remarks []string // see [Result.Remarks]

	allowsRaised bool // see t:allow_raised_errors
}

// A timelineLine is one thing that happened, with the time since the start of the test.
type timelineLine struct {
	at   time.Duration
	text string

	// loggedBy is nil for a step of the test or a simulated call.
	loggedBy *director
}

// maxLineBytes limits the text of a line.
const maxLineBytes = 400

// add records a step of the test or a simulated call.
func (t *timeline) add(format string, args ...any) {
	t.addLine(timelineLine{text: fmt.Sprintf(format, args...)})
}

func (t *timeline) addLine(line timelineLine) {
	t.mu.Lock()
	defer t.mu.Unlock()
	line.at = t.played()
	line.text = textfmt.Printable(strings.ReplaceAll(line.text, "\n", " | "), maxLineBytes)
	t.lines = appendRecent(t.lines, line)
}

// hasLogged reports whether one of the directors has logged a line that contains text.
func (t *timeline) hasLogged(text string, by []*director) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.lines, func(line timelineLine) bool {
		return slices.Contains(by, line.loggedBy) && strings.Contains(line.text, text)
	})
}

func (t *timeline) played() time.Duration {
	if t.began.IsZero() {
		return 0
	}
	return time.Since(t.began).Round(100 * time.Millisecond)
}

func (t *timeline) fault(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.faults) < 100 && !slices.Contains(t.faults, text) {
		t.faults = append(t.faults, text)
	}
}

// failure records the error with which a function of the policy has ended. A test that allows raised errors gets the
// other ones from its simulation hooks instead.
func (t *timeline) failure(text string) {
	t.mu.Lock()
	isAllowed := t.allowsRaised
	t.mu.Unlock()
	if !isAllowed {
		t.fault(text)
	}
}

// maxGaps is how many gaps a story keeps.
const maxGaps = 20

// gap records that something is not as in the daemon, or was not tested.
func (t *timeline) gap(format string, args ...any) { t.addNote(&t.gaps, format, args...) }

// remark records one of [Result.Remarks].
func (t *timeline) remark(format string, args ...any) { t.addNote(&t.remarks, format, args...) }

func (t *timeline) addNote(notes *[]string, format string, args ...any) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if text := textfmt.OneLine(fmt.Sprintf(format, args...)); len(*notes) < maxGaps && !slices.Contains(*notes, text) {
		*notes = append(*notes, text)
	}
}

// excuse removes the faults with a text, and reports whether there were any.
func (t *timeline) excuse(text string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := len(t.faults)
	t.faults = slices.DeleteFunc(t.faults, func(fault string) bool { return strings.Contains(fault, text) })
	return len(t.faults) < before
}

func (t *timeline) all() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var texts []string
	for _, line := range t.lines {
		texts = append(texts, fmt.Sprintf("%9v  %s", line.at, line.text))
	}
	return texts
}

// restart forgets the lines, and counts the time from now.
func (t *timeline) restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began, t.lines = time.Now(), nil
}

// A logHandler writes the log of a daemon into the timeline.
type logHandler struct {
	director *director

	// process is nil for what the test itself logs.
	process *process
}

func (h logHandler) Enabled(_ context.Context, l slog.Level) bool {
	return l >= slog.LevelInfo && !h.process.isKilled()
}

func (h logHandler) WithAttrs([]slog.Attr) slog.Handler { return h } // only the name of the policy
func (h logHandler) WithGroup(string) slog.Handler      { return h }

func (h logHandler) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for a := range r.Attrs {
		text += fmt.Sprintf(" %s=%q", a.Key, a.Value)
	}
	h.director.addLine(timelineLine{text: h.process.label(text), loggedBy: h.director})
	if r.Message == misuse.Ignored || r.Message == misuse.Refused {
		h.director.gap("%s", text)
	}
	return nil
}
