package checks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"

	"luavs/checks/check"
	"luavs/checks/connect"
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
