package checks

import (
	"encoding/csv"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/servertest"
)

// agentWeight is the configured weight of each server in this test.
const agentWeight = 10

// TestAgentLikeHAProxy lets a real HAProxy ask the agents of all cases. It must give each server the same state and
// weight as LuaVS.
func TestAgentLikeHAProxy(t *testing.T) {
	servertest.Installed(t, "haproxy")
	var servers strings.Builder
	var asked []func() int
	for i, tt := range agentCases {
		addr, n := serveAgent(t, terminated(agentLines(tt.lines))...)
		asked = append(asked, n)
		fmt.Fprintf(&servers, "  server s%d 127.0.0.1:1 weight %d", i, agentWeight)
		fmt.Fprintf(&servers, " agent-check agent-addr %v agent-port %d agent-inter 50ms\n", addr.Addr(), addr.Port())
	}

	socket := startHAProxy(t, servers.String())

	for i, tt := range agentCases {
		// After two more connections HAProxy has evaluated the last line.
		lines := len(agentLines(tt.lines))
		servertest.Await(t, func() error {
			count := asked[i]()
			return servertest.Want(count > lines+1, "%s: asked %d times, want %d", tt.name, count, lines+2)
		})
	}
	haproxy := haproxyServers(t, socket)
	for i, tt := range agentCases {
		want := ourState(tt.lines)
		if got := haproxy[fmt.Sprintf("s%d", i)]; got != want {
			t.Errorf("%s (%q): HAProxy: %s; LuaVS: %s", tt.name, tt.lines, got, want)
		}
	}
}

// startHAProxy runs HAProxy with these server lines, and returns the path of its statistics socket.
func startHAProxy(t *testing.T, servers string) string {
	t.Helper()
	s := servertest.New(t, servertest.Nobody)
	socket := s.Path("stats.sock")
	s.Write("haproxy.cfg", fmt.Sprintf(`
global
  stats socket %s mode 600
defaults
  timeout client 1s
  timeout server 1s
  timeout connect 1s
  timeout check 2s
listen agents
  bind unix@%s.listen
  balance roundrobin
%s`, socket, socket, servers))
	s.Start("haproxy", "/usr/sbin/haproxy -db -f DIR/haproxy.cfg", func() error {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return socket
}

// terminated adds a byte 0 to lines without a line end. HAProxy searches for the line end up to such a byte, also
// beyond what it has received, where a reused buffer may have that of another agent.
func terminated(lines []string) []string {
	for i, line := range lines {
		if line != "" && !strings.HasSuffix(line, "\n") {
			lines[i] += "\x00"
		}
	}
	return lines
}

// ourState returns what LuaVS makes of a server after these lines: "down", or its weight.
func ourState(lines string) string {
	var state agentState
	verdict := check.Result{Outcome: check.Pass}
	for _, line := range agentLines(lines) {
		if text, whole := strings.CutSuffix(line, "\r\n"); whole {
			var wordErr error
			var said agentState
			said, wordErr = parseAgentState(text)
			state = state.followedBy(said)
			verdict = state.result(text, wordErr)
		}
	}
	weight := agentWeight
	switch a := verdict.Advice; {
	case verdict.Outcome != check.Pass:
		return "down"
	case a.Kind == check.SetWeight:
		weight = a.Value
	case a.Kind == check.ScaleWeight:
		weight = agentWeight * a.Value / 100
	}
	return fmt.Sprint("weight ", weight)
}

// haproxyServers returns what HAProxy makes of its servers, in the words of ourState.
func haproxyServers(t *testing.T, socket string) map[string]string {
	t.Helper()
	c, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	io.WriteString(c, "show stat\n")
	text, err := io.ReadAll(c)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(text), "# "))).ReadAll()
	if err != nil || len(rows) == 0 {
		t.Fatalf("show stat: %v\n%s", err, text)
	}
	column := map[string]int{}
	for i, name := range rows[0] {
		column[name] = i
	}
	all := map[string]string{}
	for _, row := range rows[1:] {
		weight, _ := strconv.Atoi(row[column["weight"]])
		switch status := row[column["status"]]; {
		case strings.HasPrefix(status, "DOWN"), strings.HasPrefix(status, "MAINT"):
			all[row[column["svname"]]] = "down"
		case strings.HasPrefix(status, "DRAIN"):
			all[row[column["svname"]]] = "weight 0"
		default:
			all[row[column["svname"]]] = fmt.Sprint("weight ", weight)
		}
	}
	return all
}
