package checks

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/internal/textfmt"
)

// serveAgent runs an agent that sends one line for each connection, and repeats the last one. It returns the address of
// the agent and a function that counts the connections.
func serveAgent(t testing.TB, lines ...string) (addr netip.AddrPort, connections func() int) {
	t.Helper()
	var count atomic.Int32
	addr = checktest.Serve(t, func(c *net.TCPConn) {
		number := min(int(count.Add(1)), len(lines))
		io.WriteString(c, lines[number-1])
		checktest.Closes(c)
	})
	return addr, func() int { return int(count.Load()) }
}

func percent(value int) check.Advice { return check.Advice{Kind: check.ScaleWeight, Value: value} }

var drained = check.Advice{Kind: check.SetWeight, IsDrain: true}

func weight(value int) check.Advice { return check.Advice{Kind: check.SetWeight, Value: value} }

// agentCases are the lines of an agent, one for each run, and the result of the last run. TestAgentLikeHAProxy uses
// them too.
var agentCases = []struct {
	name   string
	lines  string // separated by |; each has a line end unless it ends with !
	want   check.Outcome
	advice check.Advice
	reason string
}{
	{"a percentage", "50%", check.Pass, percent(50), "agent: 50%"},
	{"zero percent", "0%", check.Pass, percent(0), "agent: 0%"},
	{"more than 100 percent", "150%", check.Pass, percent(150), "agent: 150%"},
	{"many times the weight", "2000%", check.Pass, percent(2000), "agent: 2000%"},
	{"the last of several", "50% 20%", check.Pass, percent(20), "agent: 50% 20%"},
	{"up", "up", check.Pass, check.Advice{}, "agent: up"},
	{"up and a weight", "up 30%", check.Pass, percent(30), "agent: up 30%"},
	{"down", "down", check.Fail, check.Advice{}, "agent: down"},
	{"down with a reason", "down #disk full", check.Fail, check.Advice{}, "agent: down: disk full"},
	{"fail", "fail # no disk", check.Fail, check.Advice{}, "agent: fail: no disk"},
	{"stopped", "stopped", check.Fail, check.Advice{}, "agent: stopped"},
	{"drain", "drain", check.Pass, drained, "agent: drain"},
	{"maint", "maint", check.Fail, check.Advice{}, "maintenance"},
	{"ready", "ready", check.Pass, check.Advice{}, "agent: ready"},
	{"capitals", "DRAIN,Up", check.Pass, drained, "agent: DRAIN,Up"},
	{"commas and tabs", "up,\tready\t40%,", check.Pass, percent(40), "agent: up, ready 40%,"},
	{"a connection limit", "maxconn:30 up", check.Pass, check.Advice{}, "agent: maxconn:30 up"},
	{"an empty line", "", check.Pass, check.Advice{}, "agent:"},

	{"ready ends drain", "drain|ready", check.Pass, check.Advice{}, "agent: ready"},
	{"ready ends maint", "maint|ready", check.Pass, check.Advice{}, "agent: ready"},
	{"up does not end maint", "maint|up", check.Fail, check.Advice{}, "maintenance"},
	{"up does not end drain", "drain|up", check.Pass, drained, "agent: up"},
	{"a weight does not end drain, but holds after it", "drain|50%|ready", check.Pass, percent(50), "agent: ready"},
	{"up ends down", "down|up", check.Pass, check.Advice{}, "agent: up"},
	{"a weight does not end down", "down #oops|50%", check.Fail, percent(50), "agent: down: oops"},
	{"a weight that is not repeated stays", "50%|up|ready", check.Pass, percent(50), "agent: ready"},
	{"100 percent restores the weight", "50%|100%", check.Pass, percent(100), "agent: 100%"},
	{"an empty line changes nothing", "drain|", check.Pass, drained, "agent:"},

	{
		"an unknown word beside known ones",
		"up cpu:3 70%",
		check.Pass,
		percent(70),
		`agent: up cpu:3 70% (unknown word "cpu:3")`,
	},
	{
		"an unknown word in a line that is repeated",
		"down overloaded|down overloaded",
		check.Fail,
		check.Advice{},
		`agent: down (unknown word "overloaded")`,
	},
	{
		"a # inside a word",
		"down#oops",
		check.Pass,
		check.Advice{},
		`no agent reply so far: agent: unknown word "down#oops"`,
	},
	{
		"a line of another protocol",
		"SSH-2.0-OpenSSH_9.2",
		check.Pass,
		check.Advice{},
		`no agent reply so far: agent: unknown word "ssh-2.0-openssh_9.2"`,
	},
	{
		"a line of another protocol after a valid one",
		"drain|SSH-2.0-OpenSSH_9.2",
		check.Unknown,
		drained,
		`agent: unknown word "ssh-2.0-openssh_9.2"`,
	},
	{
		"no line end",
		"down!",
		check.Pass,
		check.Advice{},
		"no agent reply so far: agent: closed after 4 bytes without a line end",
	},
	{
		"no line end after down",
		"down|up!",
		check.Unknown,
		check.Advice{},
		"agent: closed after 2 bytes without a line end",
	},
	{"no data after maint", "maint|!", check.Unknown, check.Advice{}, "agent: closed after 0 bytes without a line end"},
}

// TestAgentWeights has words that Debian's HAProxy does not know yet.
func TestAgentWeights(t *testing.T) {
	tests := []struct {
		line   string
		advice check.Advice
	}{
		{"weight:50", weight(50)},
		{"weight:0", weight(0)},
		{"WEIGHT:50%", percent(50)},
		{"75%,weight:3 up", weight(3)},
		{"75% weight:-3", percent(75)},
		{"75% weight:", percent(75)},
		{"75% 50", percent(75)},
		{"75% 25601%", percent(75)},
		{"drain weight:50", drained},
	}
	for _, tt := range tests {
		state, _ := parseAgentState(tt.line)
		if got := state.advice(); got != tt.advice {
			t.Errorf("%q: got %v, want %v", tt.line, got, tt.advice)
		}
	}
}

// agentLines returns the lines of a case as the agent sends them.
func agentLines(lines string) []string {
	all := strings.Split(lines, "|")
	for i, line := range all {
		if cut, bare := strings.CutSuffix(line, "!"); bare {
			all[i] = cut
		} else {
			all[i] = line + "\r\n"
		}
	}
	return all
}

func TestAgent(t *testing.T) {
	for _, tt := range agentCases {
		t.Run(tt.name, func(t *testing.T) {
			lines := agentLines(tt.lines)
			addr, _ := serveAgent(t, lines...)
			c := check.Within(checktest.Long, Agent{})

			var got check.Result
			for range lines {
				got = c.Check(t.Context(), check.Target{Addr: addr, Memory: got.Memory})
			}

			expect(t, "outcome", got.Outcome, tt.want)
			expect(t, "advice", got.Advice, tt.advice)
			expect(t, "reason", got.Reason, tt.reason)
			expect(t, "the cause is a verdict", got.Cause == check.Verdict, tt.want == check.Fail)
		})
	}
}

func TestUnreachableAgent(t *testing.T) {
	const memory = "drain down 50% #disk"
	tests := []struct {
		name   string
		addr   netip.AddrPort
		cause  check.Cause
		reason string
	}{
		{"refused", servertest.Port(t), check.Refused, "connection refused"},
		{
			"silent",
			checktest.Serve(t, checktest.Hold),
			check.Timeout,
			"no answer within 400ms (connected, 0 bytes received, no line end)",
		},
		{"endless", checktest.Serve(t, checktest.Endless("up ")), check.Protocol, "agent: no line end in 4096 bytes"},
	}
	for _, tt := range tests {
		t.Run(tt.name+" after an earlier response", func(t *testing.T) {
			want := check.Result{
				Outcome: check.Unknown,
				Cause:   tt.cause,
				Reason:  tt.reason,
				Memory:  memory,
				Advice:  drained,
			}
			expectAgentResult(t, check.Target{Addr: tt.addr, Memory: memory}, want)
		})
		t.Run(tt.name+" from the start", func(t *testing.T) {
			want := checktest.Passing("no agent reply so far: " + tt.reason)
			if tt.cause == check.Timeout {
				want.NoReply, want.Contact = true, check.Accepted
			}
			expectAgentResult(t, check.Target{Addr: tt.addr}, want)
		})
	}
}

func expectAgentResult(t *testing.T, target check.Target, want check.Result) {
	t.Helper()
	checktest.LeavesNothing(t, func() {
		got := checktest.WithTimeoutFor(want, func(limit time.Duration) check.Result {
			return check.Within(limit, Agent{}).Check(t.Context(), target)
		})
		checktest.Expect(t, got, want)
	})
}

func TestAgentSend(t *testing.T) {
	heard := make(chan string, 1)
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		buf := make([]byte, 100)
		n, _ := c.Read(buf)
		heard <- string(buf[:n])
		checktest.Greets("up\n", checktest.Closes)(c)
	})
	c := Agent{Route: connect.Route{Addr: addr.Addr(), Port: addr.Port()}, Send: []byte("web1\n")}
	want := checktest.Passing("agent: up")
	want.Memory = "up"

	got := ask(t, c, netip.MustParseAddrPort("192.0.2.1:80"))

	checktest.Expect(t, got, want)
	expect(t, "text that the agent has received", <-heard, "web1\n")
}

func TestAgentIdentity(t *testing.T) {
	got := Agent{Route: connect.Route{Port: 9707}, Send: []byte("web1\n")}.String()
	if want := secret.Identity(`agent port=9707 send="web1\n"`); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzAgentLine checks that the memory of a result contains the whole state of the agent.
func FuzzAgentLine(f *testing.F) {
	for _, tt := range agentCases {
		first, last, _ := strings.Cut(tt.lines, "|")
		f.Add(first, last)
	}
	f.Fuzz(func(t *testing.T, first, last string) {
		before, _ := parseAgentState(first)
		said, wordErr := parseAgentState(last)
		state := before.followedBy(said)
		got := state.result(last, wordErr)

		remembered := checktest.Made(t, parseAgentState, got.Memory)
		expect(t, "remembered state", remembered, state)
		expect(t, "reason", got.Reason, textfmt.OneLine(got.Reason))
		expectMatch(t, "outcome", got.Outcome.String(), "^(pass|fail)$")
		if got.Advice.Value < 0 {
			t.Errorf("got %v, want no negative weight", got.Advice)
		}
	})
}
