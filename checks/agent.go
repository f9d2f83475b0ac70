package checks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/textfmt"
)

// maxAgentLine is the length of the longest line that an agent may send, in bytes.
const maxAgentLine = 4 << 10

// Agent asks a program on the server for the server's state and weight, as HAProxy's agent-check does. It fails while
// the agent's last word on the state is down, fail, stopped or maint.
//
// What an agent says stays valid until it says otherwise, across runs and reloads. A line that does not mention the
// weight leaves it as it was. An agent that cannot be reached, or speaks another protocol, changes nothing: the result
// is Unknown, or a pass if it has never responded. Other checks of the server still count: an agent that says up does
// not bring up a server that they found down.
type Agent struct {
	connect.Route                       // of the agent, which usually has a port of its own
	Send          []byte                // sent after connecting, such as the name of the server and a line end
	Proxy         connect.ProxyProtocol // the PROXY header, sent first
}

// String returns the identity of the check.
func (c Agent) String() string {
	var id check.Identity
	id.Word("agent")
	connect.AddRoute(&id, c.Route)
	id.Field("proxy_protocol", string(c.Proxy))
	id.Bytes("send", c.Send)
	return id.String()
}

// Check implements [Check].
func (c Agent) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	line, err := c.readState(r, t)
	return c.result(r, t, line, err)
}

// result returns what follows from the agent's line, or from the error in its place.
func (c Agent) result(r *check.Run, t check.Target, line string, err error) check.Result {
	state, _ := parseAgentState(t.Memory)
	if err != nil {
		return state.withoutLine(r.Failed(err), t.Memory)
	}
	said, wordErr := parseAgentState(line)
	if wordErr != nil && said == (agentState{}) {
		// A line with nothing but errors probably belongs to another protocol.
		failure := check.FailResult(check.Protocol, "agent: %v", wordErr)
		return state.withoutLine(failure, t.Memory)
	}
	return state.followedBy(said).result(line, wordErr)
}

// readState connects to the agent and returns its line.
func (c Agent) readState(r *check.Run, t check.Target) (line string, err error) {
	conn, closeConn, err := connect.Dial(r, c.Route, t)
	if err != nil {
		return "", err
	}
	defer closeConn()
	if err := connect.SendProxyHeader(r, conn, c.Proxy); err != nil {
		return "", err
	}
	if len(c.Send) > 0 {
		if _, err := conn.Write(c.Send); err != nil {
			return "", err
		}
		check.TranscriptOf(r.Context).Sent(c.Send)
	}
	return readLine(r, conn)
}

// readLine returns what comes before the first CR or LF.
func readLine(r *check.Run, conn *net.TCPConn) (string, error) {
	buf := make([]byte, maxAgentLine)
	received := 0
	for {
		n, err := conn.Read(buf[received:])
		piece := buf[received : received+n]
		check.TranscriptOf(r.Context).Received(piece)
		if end := bytes.IndexAny(piece, "\r\n"); end >= 0 {
			return string(buf[:received+end]), nil
		}
		received += n
		switch {
		case errors.Is(err, io.EOF):
			return "", check.Faultf(check.Protocol, "agent: closed after %d bytes without a line end", received)
		case err != nil:
			r.AddStep("%d bytes received, no line end", received)
			return "", err
		case received == len(buf):
			return "", check.Faultf(check.Protocol, "agent: no line end in %d bytes", received)
		}
	}
}

// Simulate implements [check.Simulator].
func (c Agent) Simulate(ctx context.Context, t check.Target, reply check.Reply) check.Result {
	r, err := reply.Start(ctx)
	line := cmp.Or(reply.Text, "up ready 100%")
	return c.result(r, t, strings.TrimSpace(line), err)
}

// An agentWord is a keyword of HAProxy's agent protocol.
type agentWord string

const (
	// These words set the administrative state.
	agentReady agentWord = "ready"
	agentDrain agentWord = "drain"
	agentMaint agentWord = "maint"

	// These words set the health.
	agentUp      agentWord = "up"
	agentDown    agentWord = "down"
	agentFail    agentWord = "fail"
	agentStopped agentWord = "stopped"
)

// An agentState is what an agent has said so far. Each field keeps its value until the agent says another word of that
// kind. The zero agentState is that of an agent that has not responded yet.
type agentState struct {
	admin  agentWord
	health agentWord

	// healthReason is the description that came with the health.
	healthReason string

	// weight is empty or a valid word, such as "50%" or "weight:50".
	weight string
}

// parseAgentState returns what one line says. A line has words in any case, separated by blanks or commas, and may
// describe the health after a #. The last word of a kind counts. The error names the first invalid word. As in HAProxy,
// the other words apply nevertheless.
func parseAgentState(line string) (agentState, error) {
	var s agentState
	var firstError error
	words, description := cutDescription(line)
	for _, word := range strings.FieldsFunc(strings.ToLower(words), isSeparator) {
		switch keyword := agentWord(word); keyword {
		case agentReady, agentDrain, agentMaint:
			s.admin = keyword
		case agentUp, agentDown, agentFail, agentStopped:
			s.health = keyword
			s.healthReason = textfmt.OneLine(description)
		default:
			err := s.applyNumber(word)
			firstError = cmp.Or(firstError, err)
		}
	}
	return s, firstError
}

// followedBy returns the state after the agent has said one more line.
func (s agentState) followedBy(said agentState) agentState {
	s.admin = cmp.Or(said.admin, s.admin)
	s.weight = cmp.Or(said.weight, s.weight)
	if said.health != "" {
		s.health, s.healthReason = said.health, said.healthReason
	}
	return s
}

// applyNumber applies a weight. It accepts a connection limit too, but ignores it: IPVS has thresholds instead.
func (s *agentState) applyNumber(word string) error {
	if limit, ok := strings.CutPrefix(word, "maxconn:"); ok {
		if _, err := check.ParseAdvice(limit); err != nil {
			return fmt.Errorf("maxconn %s is not a number", textfmt.Quote(limit))
		}
		return nil
	}
	number, isNamed := strings.CutPrefix(word, "weight:")
	if !isNamed && !strings.HasSuffix(word, "%") {
		return fmt.Errorf("unknown word %s", textfmt.Quote(word))
	}
	if _, err := check.ParseAdvice(number); err != nil {
		return err
	}
	s.weight = word
	return nil
}

func isSeparator(r rune) bool { return r == ' ' || r == '\t' || r == ',' }

// cutDescription cuts a line at the first word that begins with #.
func cutDescription(line string) (words, description string) {
	for i, char := range []byte(line) {
		beginsWord := i == 0 || isSeparator(rune(line[i-1]))
		if char == '#' && beginsWord {
			return line[:i], line[i+1:]
		}
	}
	return line, ""
}

// String returns a line that sets the whole state, for [check.Result.Memory].
func (s agentState) String() string {
	words := []string{string(s.admin), string(s.health), s.weight}
	words = slices.DeleteFunc(words, func(word string) bool { return word == "" })
	if s.healthReason != "" {
		words = append(words, "#"+s.healthReason)
	}
	return strings.Join(words, " ")
}

// result returns the result of a run in which the agent said line.
func (s agentState) result(line string, wordErr error) check.Result {
	result := check.Result{Outcome: check.Pass, Advice: s.advice(), Memory: s.String()}
	reason := "agent: " + strings.TrimSpace(line)
	if failure := s.failureReason(); failure != "" {
		result.Outcome = check.Fail
		result.Cause = check.Verdict
		reason = failure
	}
	if wordErr != nil {
		reason += fmt.Sprintf(" (%v)", wordErr)
	}
	result.Reason = textfmt.OneLine(reason)
	return result
}

// failureReason says why the state fails the check. It returns "" if it does not.
func (s agentState) failureReason() string {
	switch {
	case s.admin == agentMaint:
		return "maintenance"
	case s.health == "" || s.health == agentUp:
		return ""
	case s.healthReason == "":
		return fmt.Sprintf("agent: %s", s.health)
	}
	return fmt.Sprintf("agent: %s: %s", s.health, s.healthReason)
}

// withoutLine returns the result of a run that got no valid line from the agent. The state of earlier runs stays valid.
func (s agentState) withoutLine(result check.Result, memory string) check.Result {
	if memory == "" && result.Outcome == check.Fail {
		pass := check.PassResult("no agent reply so far: %s", result.Reason)
		pass.NoReply = result.Cause == check.Timeout || result.Cause == check.Unreachable
		if result.IsLate() {
			pass.Contact = check.Accepted
		}
		return pass
	}
	result.Outcome = check.Unknown
	result.Memory = memory
	result.Advice = s.advice()
	return result
}

// advice returns the weight that the agent wants.
func (s agentState) advice() check.Advice {
	if s.admin == agentDrain {
		return check.Advice{Kind: check.SetWeight, Value: 0, IsDrain: true}
	}
	// Only an empty weight is an error here, and that results in no advice.
	advice, _ := check.ParseAdvice(strings.TrimPrefix(s.weight, "weight:"))
	return advice
}
