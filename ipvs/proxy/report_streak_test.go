package proxy

import (
	"strings"
	"testing"
)

// An outage begins when most new clients have failed for 20 seconds, and ends when they are served or stay away.
func TestWhichSpellsAreOutages(t *testing.T) {
	// Each character is a second, with a client that fails (x), one that is served (.), or none.
	times := strings.Repeat
	for _, c := range []struct {
		name, history string
		outages       int
		isOpen        bool
	}{
		{"all fail", times("x", 31), 1, true},
		{"most fail", times("xx.", 100), 1, true},
		{"rare clients fail", times("x"+times(" ", 40), 9), 1, true},
		{"a few get through", times(times("x", 60)+"...", 5), 1, true},
		{"they are served again", times("x", 600) + times(".", 20), 1, false},
		{"one is served again", times("x", 40) + times(" ", 10) + "." + times(" ", 10), 1, false},
		{"they stay away", times("x", 40) + times(" ", 61), 1, false},
		{"they fail again", times("x", 40) + times(".", 60) + times("x", 40), 2, true},
		{"a minority fails", times("x..", 100), 0, false},
		{"servers accept and hang up", times(".x", 100), 0, false},
		{"short restarts", times(times("x", 15)+times(".", 30), 5), 0, false},
		{"a pool reconnects after short restarts", times("xxx."+times(" ", 25), 5), 0, false},
		{"bursts on an idle site", times("xxxxx"+times(" ", 90), 5), 0, false},
	} {
		for before := range 2 * periodSeconds {
			history := times(".", before) + c.history
			var s failureStreak
			outages, isOpen := 0, false
			for second, client := range history {
				now := int64(second)
				switch client {
				case 'x':
					s.noteFailures(1, notAccepted, now)
				case '.':
					s.noteServed(now)
				}
				wasOpen := isOpen
				isOpen = s.outage(now) != nil
				if isOpen && !wasOpen {
					outages++
				}
			}
			if outages != c.outages || isOpen != c.isOpen {
				t.Errorf("%s: %d outages, open: %v, want %d, %v after %q", c.name, outages, isOpen, c.outages, c.isOpen, history)
			}
		}
	}
}
