package monitor

import (
	"strings"
	"testing"
	"unicode"
)

func TestVirtualServersTakeTurnsAtTheLimiter(t *testing.T) {
	// Each letter is a run of a check of the virtual server with that name. A capital letter is a run whose monitor
	// stops while it waits.
	tests := []struct {
		name        string
		limit       int
		due         string
		wantStarted string
	}{
		{"all runs fit", 3, "abc", "abc"},
		{"runs start in order", 1, "abc", "abc"},
		{"virtual servers take turns", 1, "aaaaabbc", "aabcabaa"},
		{"they take turns with concurrent runs", 2, "aaaaabbc", "aaabcaba"},
		{"stopped runs take no turn", 1, "aAaAb", "aba"},
		{"only stopped runs wait", 1, "aA", "a"},
	}
	servers := map[rune]Server{}
	for _, name := range "abc" {
		server := newServer("192.168.0.1")
		server.service.Name = string(name)
		servers[name] = server
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			l := newLimiter(tt.limit)
			var started strings.Builder
			start := func(m *Monitor) {
				started.WriteString(m.servers[0].Service().Name)
				if l.running > tt.limit {
					t.Errorf("got %d concurrent runs, want at most %d", l.running, tt.limit)
				}
			}

			for _, letter := range tt.due {
				m := &Monitor{servers: []Server{servers[unicode.ToLower(letter)]}, stopped: unicode.IsUpper(letter)}
				mayStart := l.acquire(m, noon)
				if mayStart {
					start(m)
				}
			}
			for l.running > 0 {
				next, ok := l.release()
				if ok {
					start(next.monitor)
				}
			}

			if got := started.String(); got != tt.wantStarted {
				t.Errorf("started %q, want %q", got, tt.wantStarted)
			}
			if l.waiting != 0 {
				t.Errorf("got %d waiting runs, want 0", l.waiting)
			}
			if got := len(l.byKey); got != 0 {
				t.Errorf("got %d queues, want 0", got)
			}
		})
	}
}

func TestANewLimitDropsWaitingRuns(t *testing.T) {
	m := &Monitor{servers: []Server{newServer("192.168.0.1")}}
	l := newLimiter(1)
	for range 3 {
		l.acquire(m, noon)
	}

	l.reset(2)

	if l.running != 1 {
		t.Errorf("got %d running, want 1", l.running)
	}
	if l.waiting != 0 {
		t.Errorf("got %d waiting, want 0", l.waiting)
	}
	mayStart := l.acquire(m, noon)
	if !mayStart {
		t.Error("a second run has to wait, want it to start under the new limit")
	}
	_, hasNext := l.release()
	if hasNext {
		t.Error("a dropped run started, want none")
	}
}
