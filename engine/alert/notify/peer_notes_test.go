package notify

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// afterSilence is the time that a director takes to notice that its peer has gone, and to deliver in its place.
const afterSilence = 2 * promptly

// leftBehind begins a note that was waiting on the master.
const leftBehind = "Before contact was lost, lb1 reported: "

// leaveNotes adds notes on the master, and lets it publish them. They are not due yet.
func (s *site) leaveNotes(notes ...string) {
	s.t.Helper()
	for _, note := range notes {
		s.lb[0].notifier.Add(note)
	}
	s.expect(DefaultGather / 4)
}

func (s *site) powerOffMaster() {
	s.network.Cut(peerIP(0), true)
	s.running = s.lb[1:]
	s.elect(1)
}

func (s *site) powerOnMaster() {
	s.network.Cut(peerIP(0), false)
	s.lb[0].reload()
	s.running = s.lb
}

// expectNotes compares the notes that arrive within a period.
func (s *site) expectNotes(period time.Duration, want ...string) {
	s.t.Helper()
	alerts, _ := s.run(period)
	if !slices.EqualFunc(alerts, want, func(a Alert, text string) bool { return a.Summary == text }) {
		s.t.Fatalf("got the notes %+v, want %q", alerts, want)
	}
}

func TestTheSurvivorRelaysWaitingNotes(t *testing.T) {
	servertest.Slow(t)
	for rule, test := range map[string]func(*site){
		"the master drops a relayed note when it returns, and can send it anew": func(s *site) {
			s.leaveNotes("hello")
			s.powerOffMaster()
			s.expectNotes(afterSilence, leftBehind+"hello")
			s.powerOnMaster()
			s.expect(atLength)
			s.leaveNotes("hello")
			s.expect(atLength, "lb1 note note")
		},
		"a note whose delivery has failed is relayed too": func(s *site) {
			s.lb[0].failWith(errUnreachable)
			s.leaveNotes("hello")
			s.expect(DefaultGather)
			s.powerOffMaster()
			s.expect(afterSilence, "lb2 note note")
		},
		"a note is not called undeliverable if the directors only lose contact": func(s *site) {
			s.leaveNotes("hello")
			s.network.Cut(peerIP(0), true)
			s.expectNotes(afterSilence, "hello", leftBehind+"hello")
		},
		"a note that a connected director cannot deliver begins with its name": func(s *site) {
			s.lb[0].failWith(errUnreachable)
			s.leaveNotes("hello")
			s.expectNotes(afterSilence, "lb1 reported: hello (lb1 could not deliver this)")
		},
		"a delivered note is not repeated": func(s *site) {
			s.leaveNotes("hello")
			s.expect(DefaultGather, "lb1 note note")
			s.powerOffMaster()
			s.expect(atLength)
		},
		"a note that was delivered during a reload is not repeated": func(s *site) {
			s.lb[0].respond = func(context.Context, Notification) error {
				previous := s.lb[0].notifier
				s.lb[0].reload()
				s.lb[0].notifier.TakeOver(previous)
				return nil
			}
			s.leaveNotes("hello")
			s.expect(DefaultGather, "lb1 note note")
			s.powerOffMaster()
			s.expect(atLength)
		},
		"a master whose cable was pulled does not repeat the note": func(s *site) {
			s.leaveNotes("hello")
			s.network.Cut(peerIP(0), true)
			s.lb[0].failWith(errUnreachable)
			s.expect(afterSilence, "lb2 note note")
			s.network.Cut(peerIP(0), false)
			s.expect(promptly)
			s.lb[0].acceptAll()
			s.expect(atLength)
		},
		"a backup whose cable was pulled does not repeat the note": func(s *site) {
			s.leaveNotes("hello")
			s.network.Cut(peerIP(1), true)
			s.lb[1].failWith(errUnreachable)
			s.expect(afterSilence, "lb1 note note")
			s.network.Cut(peerIP(1), false)
			s.expect(promptly)
			s.lb[1].acceptAll()
			s.expect(atLength)
			wantError(s.t, s.lb[1].runErr, "")
		},
		"a note that waits for the pause is left to a director that is heard": func(s *site) {
			s.leaveNotes("first")
			s.expect(DefaultGather, "lb1 note note")
			s.leaveNotes("second")
			s.elect(1)
			s.expect(atLength, "lb1 note note")
		},
		"a repeated note keeps the last word": func(s *site) {
			s.leaveNotes("on", "off")
			s.leaveNotes("on")
			s.powerOffMaster()
			s.expectNotes(afterSilence, leftBehind+"off", leftBehind+"on")
		},
		"the notes of the survivor have the last word": func(s *site) {
			s.leaveNotes("on")
			s.powerOffMaster()
			s.lb[1].failWith(errUnreachable)
			s.lb[1].notifier.Add("off")
			s.expect(afterSilence)
			s.lb[1].acceptAll()
			s.expectNotes(atLength, leftBehind+"on", "off")
		},
		"the receiver gets the time that it has asked the master for": func(s *site) {
			s.lb[0].failWith(&statusError{status: http.StatusTooManyRequests, retryAfter: 3 * time.Minute})
			s.leaveNotes("hello")
			s.expect(2 * DefaultGather)
			s.powerOffMaster()
			s.expect(2 * time.Minute)
			s.expect(2*time.Minute, "lb2 note note")
		},
		"an old note is left to its director": func(s *site) {
			s.leaveNotes("hello")
			s.powerOffMaster()
			time.Sleep(maxOrphanAge)
			s.expect(afterSilence)
		},
	} {
		t.Run(rule, func(t *testing.T) { withPeers(t, 2, "batch = 10", test) })
	}
}

func TestOnlyOneOfSeveralSurvivorsRelaysANote(t *testing.T) {
	withPeers(t, 3, "", func(s *site) {
		s.leaveNotes("hello")
		s.powerOffMaster()
		s.expect(atLength, "lb2 note note")
	})
}

func TestARelayedAlertOfOneDirectorBeginsWithItsName(t *testing.T) {
	own := Alert{Kind: kindProblem, Director: "lb1", Summary: "lost contact with lb2"}
	common := Alert{Kind: kindProblem, Summary: "web is down"}
	for want, a := range map[string]Alert{
		"lb1 reported: lost contact with lb2 (lb1 could not deliver this)":    own,
		"Resolved: lb1 reported: it has cleared (lb1 could not deliver this)": own.resolvedAs("it has cleared"),
		"web is down (lb1 could not deliver this)":                            common,
		"Resolved: web is up (lb1 could not deliver this)":                    common.resolvedAs("web is up"),
	} {
		request := pendingRelay{sharedChange: sharedChange{Alert: a}, owner: "lb1"}
		got := request.change().Summary
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
