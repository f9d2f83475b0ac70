package checks

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/checks/connect"
	"luavs/checks/secret"
	"luavs/checks/servertest"
)

// serveAgent runs an agent that sends one line for each connection, and repeats the
// last one. It returns the address of the agent and a function that counts the
// connections.
func serveAgent(t testing.TB, lines ...string) (addr netip.AddrPort, connections func() int) {
	t.Helper()
	var mu sync.Mutex
	n := 0
	addr = checktest.Serve(t, func(c *net.TCPConn) {
		mu.Lock()
		line := lines[min(n, len(lines)-1)]
		n++
		mu.Unlock()
		io.WriteString(c, line)
		checktest.Closes(c)
	})
	return addr, func() int { mu.Lock(); defer mu.Unlock(); return n }
}

// agentCases are the lines of an agent, one for each run, and the result of the last
// run. TestAgentLikeHAProxy uses them too.
var agentCases = []struct {
	name   string
	lines  string // separated by |; each has a line end unless it ends with !
	want   check.Outcome
	advice check.Advice
	reason string
}{
	{"a percentage", "50%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 50}, "agent: 50%"},
	{"zero percent", "0%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 0}, "agent: 0%"},
	{"more than 100 percent", "150%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 150}, "agent: 150%"},
	{"many times the weight", "2000%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 2000}, "agent: 2000%"},
	{"the last of several", "50% 20%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 20}, "agent: 50% 20%"},
	{"up", "up", check.Pass, check.Advice{}, "agent: up"},
	{"up and a weight", "up 30%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 30}, "agent: up 30%"},
	{"down", "down", check.Fail, check.Advice{}, "agent: down"},
	{"down with a reason", "down #disk full", check.Fail, check.Advice{}, "agent: down: disk full"},
	{"fail", "fail # no disk", check.Fail, check.Advice{}, "agent: fail: no disk"},
	{"stopped", "stopped", check.Fail, check.Advice{}, "agent: stopped"},
	{"drain", "drain", check.Pass, check.Advice{Kind: check.SetWeight, Value: 0}, "agent: drain"},
	{"maint", "maint", check.Fail, check.Advice{}, "maintenance"},
	{"ready", "ready", check.Pass, check.Advice{}, "agent: ready"},
	{"capitals", "DRAIN,Up", check.Pass, check.Advice{Kind: check.SetWeight, Value: 0}, "agent: DRAIN,Up"},
	{"commas and tabs", "up,\tready\t40%,", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 40}, "agent: up, ready 40%,"},
	{"a connection limit", "maxconn:30 up", check.Pass, check.Advice{}, "agent: maxconn:30 up"},
	{"an empty line", "", check.Pass, check.Advice{}, "agent:"},

	{"ready ends drain", "drain|ready", check.Pass, check.Advice{}, "agent: ready"},
	{"ready ends maint", "maint|ready", check.Pass, check.Advice{}, "agent: ready"},
	{"up does not end maint", "maint|up", check.Fail, check.Advice{}, "maintenance"},
	{"up does not end drain", "drain|up", check.Pass, check.Advice{Kind: check.SetWeight, Value: 0}, "agent: up"},
	{"a weight does not end drain, but holds after it", "drain|50%|ready", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 50}, "agent: ready"},
	{"up ends down", "down|up", check.Pass, check.Advice{}, "agent: up"},
	{"a weight does not end down", "down #oops|50%", check.Fail, check.Advice{Kind: check.ScaleWeight, Value: 50}, "agent: down: oops"},
	{"a weight that is not repeated stays", "50%|up|ready", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 50}, "agent: ready"},
	{"100 percent restores the weight", "50%|100%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 100}, "agent: 100%"},
	{"an empty line changes nothing", "drain|", check.Pass, check.Advice{Kind: check.SetWeight, Value: 0}, "agent:"},

	{"an unknown word beside known ones", "up cpu:3 70%", check.Pass, check.Advice{Kind: check.ScaleWeight, Value: 70}, `agent: up cpu:3 70% (unknown word "cpu:3")`},
	{"a # inside a word", "down#oops", check.Pass, check.Advice{}, `no agent reply so far: agent: unknown word "down#oops"`},
	{"a line of another protocol", "SSH-2.0-OpenSSH_9.2", check.Pass, check.Advice{}, `no agent reply so far: agent: unknown word "ssh-2.0-openssh_9.2"`},
	{"a line of another protocol after a valid one", "drain|SSH-2.0-OpenSSH_9.2", check.Unknown, check.Advice{Kind: check.SetWeight, Value: 0}, `agent: unknown word "ssh-2.0-openssh_9.2"`},
	{"no line end", "down!", check.Pass, check.Advice{}, "no agent reply so far: agent: closed after 4 bytes without a line end"},
	{"no line end after down", "down|up!", check.Unknown, check.Advice{}, "agent: closed after 2 bytes without a line end"},
	{"no data after maint", "maint|!", check.Unknown, check.Advice{}, "agent: closed after 0 bytes without a line end"},
}

// TestAgentWeights has words that Debian's HAProxy does not know yet.
func TestAgentWeights(t *testing.T) {
	tests := []struct {
		line   string
		advice check.Advice
	}{
		{"weight:50", check.Advice{Kind: check.SetWeight, Value: 50}},
		{"weight:0", check.Advice{Kind: check.SetWeight, Value: 0}},
		{"WEIGHT:50%", check.Advice{Kind: check.ScaleWeight, Value: 50}},
		{"75%,weight:3 up", check.Advice{Kind: check.SetWeight, Value: 3}},
		{"75% weight:-3", check.Advice{Kind: check.ScaleWeight, Value: 75}},
		{"75% weight:", check.Advice{Kind: check.ScaleWeight, Value: 75}},
		{"75% 50", check.Advice{Kind: check.ScaleWeight, Value: 75}},
		{"75% 25601%", check.Advice{Kind: check.ScaleWeight, Value: 75}},
		{"drain weight:50", check.Advice{Kind: check.SetWeight, Value: 0}},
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
			var r check.Result
			for range lines {
				r = check.Within(checktest.Long, Agent{}).Check(t.Context(), check.Target{Addr: addr, Memory: r.Memory})
			}
			if r.Outcome != tt.want || r.Advice != tt.advice || r.Reason != tt.reason {
				t.Errorf("got  %v %v %s\nwant %v %v %s", r.Outcome, r.Advice, r.Reason, tt.want, tt.advice, tt.reason)
			}
			if (r.Cause == check.Verdict) != (r.Outcome == check.Fail) {
				t.Errorf("%v with cause %q", r.Outcome, r.Cause)
			}
		})
	}
}

func TestUnreachableAgent(t *testing.T) {
	const memory = "drain down 50% #disk"
	unknown := check.Result{Outcome: check.Unknown, Memory: memory, Advice: check.Advice{Kind: check.SetWeight, Value: 0}}
	silent := checktest.Serve(t, checktest.Hold)
	tests := []struct {
		name           string
		addr           netip.AddrPort
		cause          check.Cause
		reason, before string
	}{
		{"refused", servertest.Port(t), check.Refused, "connection refused", "no agent reply so far: connection refused"},
		{"silent", silent, check.Timeout, "no answer within 400ms (connected, 0 bytes received, no line end)",
			"no agent reply so far: no answer within 400ms (connected, 0 bytes received, no line end)"},
		{"endless", checktest.Serve(t, checktest.Endless("up ")), check.Protocol, "agent: no line end in 4096 bytes",
			"no agent reply so far: agent: no line end in 4096 bytes"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			checktest.LeavesNothing(t, func() {
				want := unknown
				want.Cause, want.Reason = tt.cause, tt.reason
				expect := func(target check.Target, want check.Result) {
					t.Helper()
					run := func(limit time.Duration) check.Result { return check.Within(limit, Agent{}).Check(t.Context(), target) }
					checktest.Expect(t, checktest.WithTimeoutFor(want, run), want)
				}
				expect(check.Target{Addr: tt.addr, Memory: memory}, want)
				before := checktest.Passing(tt.before)
				before.NoReply = tt.cause == check.Timeout
				expect(check.Target{Addr: tt.addr}, before)
			})
		})
	}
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
	checktest.Expect(t, checktest.Ask(t, c, netip.MustParseAddrPort("192.0.2.1:80"), checktest.Long), want)
	if got := <-heard; got != "web1\n" {
		t.Errorf("got %q", got)
	}
}

func TestAgentIdentity(t *testing.T) {
	got := Agent{Route: connect.Route{Port: 9707}, Send: []byte("web1\n")}.String()
	if want := secret.Identity(`agent port=9707 send="web1\n"`); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// FuzzAgentLine checks that the memory of a result contains the whole state of the
// agent.
func FuzzAgentLine(f *testing.F) {
	for _, tt := range agentCases {
		first, last, _ := strings.Cut(tt.lines, "|")
		f.Add(first, last)
	}
	f.Fuzz(func(t *testing.T, first, last string) {
		before, _ := parseAgentState(first)
		state, wordErr := before.update(last)
		r := state.result(last, wordErr)
		if again, err := parseAgentState(r.Memory); again != state || err != nil {
			t.Errorf("%q, %q: remembered as %q, which is %+v (%v), not %+v", first, last, r.Memory, again, err, state)
		}
		if r.Outcome != check.Pass && r.Outcome != check.Fail || r.Reason != check.OneLine(r.Reason) || r.Advice.Value < 0 {
			t.Errorf("%q, %q: %+v", first, last, r)
		}
	})
}
