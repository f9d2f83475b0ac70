//go:build kernel

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// drillReceiver is the address of the pager and the chat on each director, which no fault of the network cuts off.
const drillReceiver = "127.0.0.1:9000"

// A drillLog collects the record for the verdict, and a timeline for people.
type drillLog struct {
	began time.Time

	mu     sync.Mutex
	record drillRecord
	notes  []string
}

func (l *drillLog) visit(served bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.visits = append(l.record.visits, drillVisit{time.Since(l.began), served})
}

func (l *drillLog) repair() {
	l.note("EVENT repair")
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.repaired = time.Since(l.began)
}

// ServeHTTP plays PagerDuty and Slack.
func (l *drillLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var message struct {
		Key     string `json:"dedup_key"`
		Action  string `json:"event_action"`
		Payload struct{ Summary string }
		Text    string
	}
	err := json.NewDecoder(r.Body).Decode(&message)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if message.Action == "" {
		subject, _, _ := strings.Cut(message.Text, "\n")
		l.note("chat: %s", subject)
		return
	}
	l.note("PAGER %s %s: %s", message.Action, message.Key, message.Payload.Summary)
	l.mu.Lock()
	defer l.mu.Unlock()
	if message.Action == "note" {
		l.record.notes = append(l.record.notes, time.Since(l.began))
		return
	}
	l.record.pages = append(l.record.pages, drillPage{time.Since(l.began), message.Key, message.Action == "trigger"})
}

func (l *drillLog) note(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notes = append(l.notes, timelineEntry(time.Since(l.began), format, args...))
}

// timelineEntry returns a line that sorts by its time.
func timelineEntry(at time.Duration, format string, args ...any) string {
	return fmt.Sprintf("%6.1fs  %s\n", at.Seconds(), fmt.Sprintf(format, args...))
}

// soFar returns the record up to now.
func (l *drillLog) soFar() drillRecord {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.record.end = time.Since(l.began)
	return l.record
}

func (l *drillLog) timeline() string {
	const step = 10 * time.Second
	record := l.soFar()
	l.mu.Lock()
	lines := slices.Clone(l.notes)
	l.mu.Unlock()
	for from := time.Duration(0); from < record.end; from += step {
		served, failed := record.count(from, from+step)
		lines = append(lines, timelineEntry(min(from+step, record.end), "clients: %d served, %d failed", served, failed))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
