package checks

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"sync"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/internal/textfmt"
)

// A Step is one exchange with a server: the check sends something, then waits for a response. A zero field sends
// nothing, or expects nothing.
//
// The check reads until the response contains everything that is expected, the server closes the connection, or
// [DefaultLimit] is reached. The next step continues after the part that matched. A pattern is tried on what has
// arrived so far, where $ matches too: end it with the line end of the protocol instead.
type Step struct {
	Send []byte

	// The response must contain Expect, a match of ExpectMatch, and ExpectHex.
	Expect      []byte
	ExpectMatch *regexp.Regexp
	ExpectHex   check.Hex

	// DiscardRest hides what has arrived after the match from the next step, if that step sends something.
	DiscardRest bool
}

func (s Step) want() check.Want {
	return check.Want{Text: s.Expect, Pattern: s.ExpectMatch, Hex: s.ExpectHex}
}

// addSteps adds steps to the identity of a check.
func addSteps(id *check.Identity, steps []Step) {
	for _, step := range steps {
		id.WriteString(" step")
		id.Bytes("send", step.Send)
		id.Bytes("expect", step.Expect)
		id.Pattern("expect_match", step.ExpectMatch)
		id.Field("expect_hex", step.ExpectHex.String())
		// DiscardRest is left out, so that saved state and older directors still recognise checks with HAProxy's rules.
	}
}

// maxQuotedResponse leaves room in a reason for what was expected.
const maxQuotedResponse = 80

// describeMismatch quotes the beginning of a response that lacks what is wanted.
func describeMismatch(w check.Want, response []byte, limit int) string {
	if len(response) == 0 {
		return "answer: " + w.Missing(response, limit)
	}
	quoted := textfmt.Shorten(textfmt.Quote(string(response)), maxQuotedResponse)
	return fmt.Sprintf("wrong response %s: %s", quoted, w.Missing(response, limit))
}

// matchedText is the last step of a run whose response matched.
const matchedText = "answer as expected"

// A stepsSession is the [poller.SourceSession] of a run that takes one step after another.
type stepsSession struct {
	route connect.Route

	// proxy selects a PROXY header to send first, and from is the local address that it names.
	proxy connect.ProxyProtocol
	from  netip.AddrPort

	// transcript is nil unless somebody watches the run.
	transcript *check.Transcript

	// steps has at least one element. The index current is len(steps) after the last step.
	steps   []Step
	current int

	// These three say how far the latest step has come. A step that expects nothing never has a match.
	hasSent     bool
	hasResponse bool
	hasMatched  bool

	// received is the data since the end of the last match.
	received []byte

	// If keepsResponse is true, matched is the data that the completed steps have consumed.
	keepsResponse bool
	matched       string
}

var stepsSessionPool = sync.Pool{New: func() any { return new(stepsSession) }}

func (c TCP) newStepsSession(steps []Step) *stepsSession {
	s := stepsSessionPool.Get().(*stepsSession)
	*s = stepsSession{route: c.Route, proxy: c.Proxy, steps: s.steps[:0], received: s.received[:0]}
	s.keepsResponse = c.KeepsResponse
	// Copying the steps lets the caller keep its slice on the stack.
	s.steps = append(s.steps, steps...)
	return s
}

func (s *stepsSession) Free() {
	clear(s.steps)
	if cap(s.received) <= poller.MaxKeptBuffer {
		stepsSessionPool.Put(s)
	}
}

func (s *stepsSession) Route() *connect.Route { return &s.route }

func (s *stepsSession) NeedsSource() bool { return s.proxy == connect.ProxyV1 }

func (s *stepsSession) SetSource(from netip.AddrPort) { s.from = from }

func (s *stepsSession) AppendOutput(buf []byte, to netip.AddrPort) []byte {
	if s.current == 0 {
		buf = append(buf, s.proxy.HeaderFor(s.from, to)...)
	}
	return append(buf, s.steps[s.current].Send...)
}

func (s *stepsSession) Sent() (poller.Action, error) {
	s.transcript.Sent(s.steps[s.current].Send)
	s.hasSent = true
	return s.advance()
}

func (s *stepsSession) Receive(data []byte) (poller.Action, error) {
	s.transcript.Received(data)
	s.received = append(s.received, data...)
	s.hasResponse = true
	return s.advance()
}

// advance completes steps for as long as the received data allows.
func (s *stepsSession) advance() (poller.Action, error) {
	for {
		step := &s.steps[s.current]
		want := step.want()
		response := s.received[:min(len(s.received), check.DefaultLimit)]
		if !want.MetBy(response) {
			if len(response) == check.DefaultLimit {
				return poller.Done, s.fault(check.Body, s.mismatch(response))
			}
			return poller.ReceiveMore, nil
		}

		s.completeStep(want.End(response))
		if s.isDone() {
			return poller.Done, nil
		}
		s.beginStep()
		if !s.hasSent {
			if step.DiscardRest {
				s.received = s.received[:0]
			}
			return poller.SendMore, nil
		}
	}
}

// completeStep consumes the received data up to the end of the current step's match.
func (s *stepsSession) completeStep(matchEnd int) {
	s.hasMatched = matchEnd > 0
	if s.keepsResponse {
		s.matched += string(s.received[:matchEnd])
	}
	s.received = slices.Delete(s.received, 0, matchEnd)
	s.current++
}

// beginStep resets the progress for the current step. One without output counts as having sent it.
func (s *stepsSession) beginStep() {
	s.hasSent = len(s.steps[s.current].Send) == 0
	s.hasResponse = false
	s.hasMatched = false
}

func (s *stepsSession) isDone() bool { return s.current == len(s.steps) }

func (s *stepsSession) Closed(brokeOff bool) error {
	if brokeOff {
		return s.fault(check.Protocol, "answer: the server closed before its end")
	}
	return s.fault(check.Body, s.mismatch(s.received)+", then the server closed")
}

// Response returns the text of a run that has passed, or nil if the check does not keep it.
func (s *stepsSession) Response() *check.Response {
	if !s.keepsResponse {
		return nil
	}
	return &check.Response{Body: s.matched}
}

// WrongResponse describes what the server has sent instead of what the current step expects, or returns "".
func (s *stepsSession) WrongResponse() string {
	if !s.hasResponse || s.isDone() {
		return ""
	}
	return s.withStepNumber(s.mismatch(s.received))
}

// mismatch says why a response does not satisfy the current step.
func (s *stepsSession) mismatch(response []byte) string {
	return describeMismatch(s.steps[s.current].want(), response, check.DefaultLimit)
}

// fault returns an error of the current step.
func (s *stepsSession) fault(cause check.Cause, reason string) error {
	return check.Faultf(cause, "%s", s.withStepNumber(reason))
}

// withStepNumber names the current step in a reason, if there are several.
func (s *stepsSession) withStepNumber(reason string) string {
	if len(s.steps) == 1 {
		return reason
	}
	return fmt.Sprintf("step %d: %s", s.current+1, reason)
}

func (s *stepsSession) Progress(progress []string) []string {
	hasSentFirstOutput := s.hasSent || s.current > 0
	if s.proxy != "" && hasSentFirstOutput {
		progress = append(progress, "PROXY header sent")
	}
	if len(s.steps) == 1 {
		return s.stepProgress(progress, &s.steps[0])
	}
	if s.current > 0 {
		progress = append(progress, fmt.Sprintf("step %d of %d done", s.current, len(s.steps)))
	}
	if s.isDone() {
		return progress
	}
	return s.stepProgress(progress, &s.steps[s.current])
}

// stepProgress appends how far the latest step has come.
func (s *stepsSession) stepProgress(progress []string, step *Step) []string {
	if !s.hasSent {
		return progress
	}
	if len(step.Send) > 0 {
		progress = append(progress, fmt.Sprintf("%d bytes sent", len(step.Send)))
	}
	if !s.isDone() {
		return append(progress, fmt.Sprintf("%d bytes received, not what is expected", len(s.received)))
	}
	if s.hasMatched {
		return append(progress, matchedText)
	}
	return progress
}

func (s *stepsSession) PassReason() string {
	if s.hasMatched && len(s.steps) == 1 {
		// This is the usual case, which must not allocate.
		return matchedText
	}
	progress := s.Progress([]string{poller.ConnectedStep})
	return progress[len(progress)-1]
}
