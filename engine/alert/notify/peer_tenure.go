package notify

import (
	"time"

	"luavs/engine/ha/leadership"
)

// A director that was without a link asks its peers how long they have run the notifier as master; see [offlinePages].
// They answer each inquiry once, and with durations, so the evidence is fresh and needs no synchronised clocks.

// maxRunGap is the longest time between two runs of a notifier that is not suspended. It exceeds any [Notifier.Interval].
const maxRunGap = firstRetryDelay + 5*time.Second

// tenures follows how long this director has run the notifier as master without a gap.
type tenures struct {
	byElection map[string]tenure

	// lastRun is when the last run of the notifier ended.
	lastRun time.Time
}

// A tenure has the first and the last run that found this director to be the master of a vrrp.
type tenure struct{ first, last time.Time }

// A tenureAnswer is the response to the inquiry of one director.
type tenureAnswer struct {
	Inquiry stamp `json:"inquiry"`

	// MasterFor has the length of each tenure at the time of the answer, by the name of the election.
	MasterFor map[string]time.Duration `json:"master_for,omitempty"`
}

// follow notes the results of the elections at the start of a run.
func (ts *tenures) follow(masters []leadership.Result) {
	now := time.Now()
	if now.Sub(ts.lastRun) > maxRunGap {
		ts.byElection = nil
	}
	current := map[string]tenure{}
	for _, master := range masters {
		earlier, exists := ts.byElection[master.Election]
		// A preferred director can take the VIP back before its inquiry arrives, and must still get the answer.
		wasJustRelieved := master.Location == leadership.Elsewhere && now.Sub(earlier.last) < inquiryTime
		switch {
		case master.Location == leadership.Here && exists:
			current[master.Election] = tenure{first: earlier.first, last: now}
		case master.Location == leadership.Here:
			current[master.Election] = tenure{first: now, last: now}
		case wasJustRelieved:
			current[master.Election] = earlier
		}
	}
	ts.byElection = current
}

func (ts *tenures) endRun() { ts.lastRun = time.Now() }

func (ts *tenures) answer(inquiry stamp) tenureAnswer {
	lengths := map[string]time.Duration{}
	for election, t := range ts.byElection {
		lengths[election] = time.Since(t.first)
	}
	return tenureAnswer{Inquiry: inquiry, MasterFor: lengths}
}

// exchangeInquiries publishes the inquiry of this director, which is zero for none, and answers those of the others.
func (ps *peers) exchangeInquiries(own stamp, ts *tenures) {
	next := ps.states.own()
	answers := map[string]tenureAnswer{}
	for name, state := range ps.states.values {
		if name == ps.group.Name || state.Inquiry == 0 {
			continue
		}
		answers[name] = next.Answers[name]
		if answers[name].Inquiry != state.Inquiry {
			answers[name] = ts.answer(state.Inquiry)
		}
	}
	next.Inquiry, next.Answers = own, answers
	ps.states.publish(next)
}

// hadMastersSince reports whether the answers to this director's inquiry show that, for each vrrp, another director has
// run the notifier as master since a moment. An answer that took long to arrive can only understate that.
func (ps *peers) hadMastersSince(moment time.Time, masters []leadership.Result) bool {
	inquiry := ps.states.own().Inquiry
	longest := map[string]time.Duration{}
	for _, state := range ps.states.values {
		answer := state.Answers[ps.group.Name]
		if answer.Inquiry != inquiry {
			continue
		}
		for election, length := range answer.MasterFor {
			longest[election] = max(longest[election], length)
		}
	}
	for _, master := range masters {
		if longest[master.Election] <= time.Since(moment) {
			return false
		}
	}
	return len(masters) > 0
}
