package checks

import (
	"context"
	"fmt"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
)

// A simulation is a reply, and the outcome and the reason that it must lead to.
type simulation struct {
	reply check.Reply
	want  string
}

var (
	hanging  = check.Reply{Reach: check.Hangs}
	refusing = check.Reply{Reach: check.Refuses}
	dead     = check.Reply{Reach: check.Dead}
)

func saying(text string) check.Reply { return check.Reply{Text: text} }

func expectSimulations(t *testing.T, c check.Check, simulations []simulation) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		for _, s := range simulations {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			got := Simulate(ctx, c, check.Target{}, s.reply)
			cancel()

			expect(t, fmt.Sprint(c), fmt.Sprintf("%v: %s", got.Outcome, got.Reason), s.want)
		}
	})
}

func TestSimulatedTCP(t *testing.T) {
	expectSimulations(t, TCP{}, []simulation{
		{hanging, "pass: connected"},
		{check.Reply{After: time.Hour}, "pass: connected"},
		{refusing, "fail: connection refused"},
		{dead, "fail: no answer in time (not connected)"},
	})
	expectSimulations(t, ping, []simulation{
		{check.Reply{}, "pass: connected"},
		{saying("+PONG\r\n"), "pass: answer as expected"},
		{hanging, "fail: no answer in time (connected)"},
	})
}

func TestSimulatedTLS(t *testing.T) {
	expectSimulations(t, newHandshake(t, Handshake{Steps: stepsOf(t, "OK")}), []simulation{
		{saying("OK"), "pass: answer as expected"},
		{check.Reply{Text: "OK", Expires: time.Unix(1, 0)}, "fail: certificate: has expired"},
		{refusing, "fail: connection refused"},
	})
}

func TestSimulatedUDP(t *testing.T) {
	expectSimulations(t, UDP{MinLength: 2, MaxLength: 2}, []simulation{
		{check.Reply{}, "pass: connected"},
		{saying("1"), "fail: answer: 1 bytes, want 2 to 2"},
		{saying("12"), "pass: answer of 2 bytes"},
		{saying("123"), "fail: answer: 3 bytes, want 2 to 2"},
		{refusing, "fail: connection refused"},
		{hanging, "fail: no answer in time (connected)"},
	})
	expectSimulations(t, UDP{}, []simulation{
		{hanging, "pass: not rejected"},
		{check.Reply{After: time.Hour}, "pass: not rejected"},
		{refusing, "fail: connection refused"},
		{dead, "fail: no answer in time (not connected)"},
	})
}

func TestSimulatedICMP(t *testing.T) {
	expectSimulations(t, ICMP{}, []simulation{
		{refusing, "pass: connected"},
		{dead, "fail: no answer in time (not connected)"},
	})
}

func TestSimulatedAgent(t *testing.T) {
	expectSimulations(t, Agent{}, []simulation{
		{check.Reply{}, "pass: agent: up ready 100%"},
		{saying("down\n"), "fail: agent: down"},
		{refusing, "pass: no agent reply so far: connection refused"},
	})
}

func TestSimulatedGRPC(t *testing.T) {
	expectSimulations(t, newGRPC(t, GRPC{Service: "shop", TLS: true}), []simulation{
		{check.Reply{}, "pass: SERVING"},
		{saying("NOT_SERVING"), "fail: NOT_SERVING, want SERVING"},
		{saying("SERVICE_UNKNOWN"), `fail: the server does not know service "shop" (SERVICE_UNKNOWN)`},
		{check.Reply{Expires: time.Unix(1, 0)}, "fail: certificate: has expired"},
		{refusing, "fail: connection refused"},
	})
}

func TestSimulatedDNS(t *testing.T) {
	records := func(names ...string) check.Reply { return check.Reply{Records: names} }
	c := DNS{
		Type:        "ns",
		Codes:       []string{"NOERROR", "nxdomain"},
		Answers:     []string{"A."},
		AnswerMatch: regexp.MustCompile("^b"),
		MinAnswers:  3,
	}
	expectSimulations(t, c, []simulation{
		{records("a", "B", "c"), "pass: NOERROR, 3 records"},
		{records("a", "b"), "fail: answer: 2 NS records, want 3"},
		{records("b", "c"), `fail: answer: "A." not found in 2 NS records`},
		{records("a", "c"), `fail: answer: a match of "^b" not found in 2 NS records`},
		{saying("NXDOMAIN"), "pass: NXDOMAIN, 0 records"},
		{saying("REFUSED"), "fail: rcode REFUSED, want NOERROR or nxdomain"},
		{refusing, "fail: connection refused"},
	})
}

func TestSimulatedProcess(t *testing.T) {
	expectSimulations(t, Process{Name: "bird", Min: 1, Max: 2}, []simulation{
		{check.Reply{}, "pass: 1 process named bird"},
		{saying("2"), "pass: 2 processes named bird"},
		{saying("3"), "fail: 3 processes named bird, want at most 2"},
		{saying("many"), `unknown: the test answers "many", want a number of processes`},
		{refusing, "fail: 0 processes named bird, want at least 1"},
		{dead, "fail: 0 processes named bird, want at least 1"},
		{hanging, "fail: no answer in time (connected)"},
	})
}

func TestSimulatedInterface(t *testing.T) {
	expectSimulations(t, Interface{Name: "eth0"}, []simulation{
		{check.Reply{}, "pass: eth0 is up"},
		{saying("down"), "fail: eth0 is down"},
		{saying("off"), `unknown: the test answers "off", want "up", "down", "no carrier" or "missing"`},
		{refusing, "fail: eth0 has no carrier"},
		{dead, "fail: eth0 has no carrier"},
		{hanging, "fail: no answer in time (connected)"},
	})
}
