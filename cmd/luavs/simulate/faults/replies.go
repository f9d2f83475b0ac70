package faults

import (
	"fmt"
	"slices"
	"time"
)

// A call may take effect although its reply never arrives. A policy that undoes a call when a server recovers must
// therefore also undo one that has timed out.

// A Request is an HTTP request or a run of a program, outside health checks and notifications.
type Request struct {
	At     time.Duration
	Name   string // such as "http.post"
	Peer   string // the host or the program
	Fields string // the Lua table with which t:answer matches it, including its body
}

func (r Request) String() string { return r.Name + " " + r.Fields }

func (r Request) repeats(other Request) bool { return r.Name == other.Name && r.Fields == other.Fields }

func (r Request) onlyReads() bool {
	return slices.Contains([]string{"http.get", "http.head", "http.options"}, r.Name)
}

// A reversal is the last change that a policy asks of a peer during a failure, and the different one that follows when
// the failure has ended.
type reversal struct{ do, undo Request }

// reversals returns at most one reversal for each peer, for a failure that ends at a time.
func (o Outcome) reversals(end time.Duration) (all []reversal) {
	latest := map[string]Request{}
	for _, r := range o.Requests {
		if r.At < warmUp || r.onlyReads() {
			continue
		}
		if r.At < end {
			latest[r.Peer] = r
			continue
		}
		do, isOpen := latest[r.Peer]
		if isOpen && !r.repeats(do) {
			all = append(all, reversal{do: do, undo: r})
			delete(latest, r.Peer)
		}
	}
	return all
}

// followsUp reports whether the policy later sends anything else to the peer of a request. That may undo the request, or
// ask what became of it.
func (o Outcome) followsUp(first Request) bool {
	return slices.ContainsFunc(o.Requests, func(r Request) bool {
		return r.At > first.At && r.Peer == first.Peer && !r.repeats(first)
	})
}

// newRequests returns the requests that the policy first makes at a time or later, as a set of their texts.
func (o Outcome) newRequests(from time.Duration) map[string]bool {
	texts := map[string]bool{}
	for _, r := range slices.Backward(o.Requests) {
		if r.At >= from {
			texts[r.String()] = true
		} else {
			delete(texts, r.String())
		}
	}
	return texts
}

// reactionTime outlasts the five minutes for which a cautious policy watches a failure or a recovery before it acts.
const reactionTime = 6 * time.Minute

// findLostReplies reports a call that the policy undoes after the failure in a scenario, but only if it got the reply.
func (s *Search) findLostReplies(sc scenario, out Outcome) {
	mayCall := len(s.declared.Jobs) > 0 || len(out.Requests) > 0
	if len(sc.steps) == 0 || !mayCall || s.isIgnored[sc.service] {
		return
	}
	sc.length = max(sc.length, reactionTime)
	sc.stopsAt = 2 * sc.length
	for _, r := range s.play(sc).reversals(sc.length) {
		if !s.isNew("reversal", r.do.Peer, false) {
			continue
		}
		s.report.Scenarios++
		if !s.everMakesUp(sc, r) {
			s.addFinding(sc.losingReply(r), fmt.Sprintf("the policy never calls %v, as it does if the reply arrives\n"+
				"A call that times out may have taken effect. Record the state as unknown before the call.", r.undo))
		}
	}
}

// everMakesUp reports whether the policy makes up for a lost reply soon, in a rare job, or after a pause that ends
// within the horizon. The wait grows in steps, because a long one is expensive to simulate.
func (s *Search) everMakesUp(sc scenario, r reversal) bool {
	for _, job := range s.declared.Jobs {
		if s.isRare(job) {
			sc = sc.with(job.runAt(sc.stopsAt))
		}
	}
	waits := slices.Compact([]time.Duration{0, time.Hour, s.horizon()})
	return slices.ContainsFunc(waits, func(wait time.Duration) bool {
		longer := sc
		longer.stopsAt += wait
		return s.makesUp(longer, r)
	})
}

// makesUp reports whether the policy does anything that may undo a call whose reply is lost. It may turn to the same
// peer, or take another route after the failure: that shows as a request which it does not make if the reply arrives.
func (s *Search) makesUp(sc scenario, r reversal) bool {
	lost := sc.losingReply(r)
	out := s.play(lost)
	if out.followsUp(r.do) {
		return true
	}
	detours := out.newRequests(sc.length)
	if len(detours) == 0 {
		return false
	}
	sc.stopsAt = lost.stopsAt
	for _, usual := range s.play(sc).Requests {
		delete(detours, usual.String())
	}
	return len(detours) > 0
}

// losingReply returns the scenario in which the first call of a reversal gets no reply until the second one is due.
// It asserts that the second one comes.
func (s scenario) losingReply(r reversal) scenario {
	const title = "the reply to a call is lost"
	from := (r.do.At - 1).Truncate(tick)
	hang := fmt.Sprintf(`local lost = t:answer(%s, %s, "hangs")`, quote(r.do.Name), r.do.Fields)
	watch := fmt.Sprintf("local undone; t:answer(%s, %s, function() undone = true end)", quote(r.undo.Name), r.undo.Fields)

	s = s.with(step{
		kind: callFails, title: title,
		at: from, do: hang, lasts: r.undo.At.Truncate(tick) - from, undo: "lost:cancel()",
	})
	s = s.with(step{title: title, at: from, do: watch})
	s.stopsAt += usualPatience
	s.assertion = `assert(undone, "the call was never undone")`
	return s
}
