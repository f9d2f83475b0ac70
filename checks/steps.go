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
	"luavs/checks/transcript"
)

// A Step is one exchange with a server: the check sends something, then waits for a
// response. A zero field sends nothing, or expects nothing.
//
// The check reads until the response contains everything that is expected, the server
// closes the connection, or [DefaultLimit] is reached. The next step continues after
// the part that matched. A pattern is tried on what has arrived so far, where $ matches
// too: end it with the line end of the protocol instead.
type Step struct {
	Send        []byte         // sent first
	Expect      []byte         // the response must contain this text,
	ExpectMatch *regexp.Regexp // match this,
	ExpectHex   check.Hex      // and contain these bytes

	DiscardRest bool // if the next step sends, it does not see what has arrived behind the match
}

func (s Step) want() check.Want {
	return check.Want{Text: s.Expect, Pattern: s.ExpectMatch, Hex: s.ExpectHex}
}

// addSteps adds steps to the identity of a check.
func addSteps(id *check.Identity, steps []Step) {
	for _, s := range steps {
		id.WriteString(" step")
		id.Bytes("send", s.Send)
		id.Bytes("expect", s.Expect)
		id.Pattern("expect_match", s.ExpectMatch)
		id.Field("expect_hex", s.ExpectHex.String())
		// DiscardRest is left out, so that saved state and older directors still recognise checks with HAProxy's rules.
	}
}

// A stepsSession is the [poller.SourceSession] of a run that takes one step after another.
type stepsSession struct {
	route connect.Route
	proxy connect.ProxyProtocol // the header that is sent first
	from  netip.AddrPort        // the local address, for that header
	steps []Step                // at least one
	shown *transcript.Transcript

	step     int    // index of the current step; len(steps) after the last
	sent     bool   // the output of the step is sent
	matched  bool   // the step expected something, which has arrived
	answered bool   // data has arrived since the step began
	received []byte // since the end of the last match
}

var stepsSessions = sync.Pool{New: func() any { return new(stepsSession) }}

func newStepsSession(r connect.Route, p connect.ProxyProtocol, steps []Step) *stepsSession {
	c := stepsSessions.Get().(*stepsSession)
	own := append(c.steps[:0], steps...)
	*c = stepsSession{route: r, proxy: p, steps: own, received: c.received[:0]}
	return c
}

func (c *stepsSession) Free() {
	clear(c.steps)
	if cap(c.received) <= poller.MaxKeptBuffer {
		stepsSessions.Put(c)
	}
}

func (c *stepsSession) Route() *connect.Route { return &c.route }

func (c *stepsSession) NeedsSource() bool { return c.proxy == connect.ProxyV1 }

func (c *stepsSession) SetSource(from netip.AddrPort) { c.from = from }

func (c *stepsSession) AppendOutput(buf []byte, to netip.AddrPort) []byte {
	if c.step == 0 {
		buf = append(buf, c.proxy.HeaderFor(c.from, to)...)
	}
	return append(buf, c.steps[c.step].Send...)
}

func (c *stepsSession) Sent() (poller.Action, error) {
	c.shown.Sent(c.steps[c.step].Send)
	c.sent = true
	return c.advance()
}

func (c *stepsSession) Receive(data []byte) (poller.Action, error) {
	c.shown.Received(data)
	c.received = append(c.received, data...)
	c.answered = true
	return c.advance()
}

// advance completes steps for as long as the received data allows.
func (c *stepsSession) advance() (poller.Action, error) {
	for {
		w := c.steps[c.step].want()
		answer := c.received[:min(len(c.received), check.DefaultLimit)]
		if !w.MetBy(answer) {
			if len(answer) == check.DefaultLimit {
				return poller.Done, c.fault(check.Body, "%s", describeMismatch(w, answer, check.DefaultLimit))
			}
			return poller.ReceiveMore, nil
		}
		end := w.End(answer)
		c.matched = end > 0
		c.received = slices.Delete(c.received, 0, end)
		if c.step == len(c.steps)-1 {
			c.step++
			return poller.Done, nil
		}
		c.step++
		c.sent, c.matched, c.answered = false, false, false
		if len(c.steps[c.step].Send) > 0 {
			if c.steps[c.step-1].DiscardRest {
				c.received = c.received[:0]
			}
			return poller.SendMore, nil
		}
		c.sent = true
	}
}

func (c *stepsSession) Closed(brokeOff bool) error {
	if brokeOff {
		return c.fault(check.Protocol, "answer: the server closed before its end")
	}
	return c.fault(check.Body, "%s, then the server closed", describeMismatch(c.steps[c.step].want(), c.received, check.DefaultLimit))
}

// WrongResponse says what the server has responded in place of what the current step expects; "" if nothing.
func (c *stepsSession) WrongResponse() string {
	if !c.answered || c.step == len(c.steps) {
		return ""
	}
	return c.fault(check.Body, "%s", describeMismatch(c.steps[c.step].want(), c.received, check.DefaultLimit)).Error()
}

// maxQuotedResponse leaves room in a reason for what was expected.
const maxQuotedResponse = 80

// describeMismatch quotes the beginning of a response that lacks what is wanted.
func describeMismatch(w check.Want, response []byte, limit int) string {
	if len(response) == 0 {
		return "answer: " + w.Missing(response, limit)
	}
	quoted := check.Shorten(check.Quote(string(response)), maxQuotedResponse)
	return fmt.Sprintf("wrong response %s: %s", quoted, w.Missing(response, limit))
}

// fault returns an error that names the step if there are several.
func (c *stepsSession) fault(cause check.Cause, format string, args ...any) error {
	if len(c.steps) == 1 {
		return check.Faultf(cause, format, args...)
	}
	return check.Faultf(cause, "step %d: %s", c.step+1, fmt.Sprintf(format, args...))
}

func (c *stepsSession) Progress(list []string) []string {
	if c.proxy != "" && (c.sent || c.step > 0) {
		list = append(list, "PROXY header sent")
	}
	passed := c.step == len(c.steps)
	if c.step > 0 && len(c.steps) > 1 {
		list = append(list, fmt.Sprintf("step %d of %d done", c.step, len(c.steps)))
	}
	if passed && len(c.steps) > 1 || !c.sent {
		return list
	}
	if s := c.steps[min(c.step, len(c.steps)-1)]; len(s.Send) > 0 {
		list = append(list, fmt.Sprintf("%d bytes sent", len(s.Send)))
	}
	switch {
	case !passed:
		list = append(list, fmt.Sprintf("%d bytes received, not what is expected", len(c.received)))
	case c.matched:
		list = append(list, matchedText)
	}
	return list
}

func (c *stepsSession) PassReason() string {
	if c.matched && len(c.steps) == 1 {
		return matchedText
	}
	list := c.Progress([]string{poller.ConnectedStep})
	return list[len(list)-1]
}

// matchedText is the last step of a run whose response matched.
const matchedText = "answer as expected"
