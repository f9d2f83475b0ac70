package checks

import (
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
)

// stepsOf returns steps from a short notation: >text is sent, ~text is a pattern, #text is hexadecimal digits, and
// other text is expected.
func stepsOf(t testing.TB, texts ...string) (steps []Step) {
	t.Helper()
	for _, text := range texts {
		switch text[0] {
		case '>':
			steps = append(steps, Step{Send: []byte(text[1:])})
		case '~':
			steps = append(steps, Step{ExpectMatch: regexp.MustCompile(text[1:])})
		case '#':
			steps = append(steps, Step{ExpectHex: parseHex(t, text[1:])})
		default:
			steps = append(steps, Step{Expect: []byte(text)})
		}
	}
	return steps
}

func TestSteps(t *testing.T) {
	smtp := []string{"220 ", ">EHLO luavs\r\n", `~250 .*\r\n`, ">QUIT\r\n", "221"}
	mail := checktest.Dialog("220 mail\r\n", "<EHLO luavs\r\n", "250 hello\r\n", "<QUIT\r\n", "221 bye\r\n")
	tests := []struct {
		name   string
		steps  []string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{"an SMTP session", smtp, mail, checktest.Passing("step 5 of 5 done")},
		{
			"two responses in one packet",
			[]string{"one", "two"},
			checktest.Dialog("one two"),
			checktest.Passing("step 2 of 2 done"),
		},
		{
			"one response does not match twice",
			[]string{"one", "one"},
			checktest.Greets("one ", checktest.Closes),
			checktest.Fail(check.Body,
				`step 2: wrong response " ": "one" not found in 1 bytes, then the server closed`),
		},
		{
			"responses in the wrong order",
			[]string{"two", "one"},
			checktest.Greets("one two", checktest.Closes),
			checktest.Fail(check.Body, `step 2: answer: "one" not found in 0 bytes, then the server closed`),
		},
		{
			"bytes",
			[]string{"#00 ff"},
			checktest.Greets("x\x00\xff", checktest.Hold),
			checktest.Passing("answer as expected"),
		},
		{
			"wildcards",
			[]string{"#0a..4."},
			checktest.Greets("x\n\n\xee\x4f", checktest.Hold),
			checktest.Passing("answer as expected"),
		},
		{
			"other bytes",
			[]string{"#0a..4."},
			checktest.Greets("\x0a\x00\x50", checktest.Closes),
			checktest.Fail(check.Body,
				`wrong response "\n\x00P": bytes 0a..4. not found in 3 bytes, then the server closed`),
		},
		{
			"a pattern that does not match",
			[]string{"220", "~^ ok"},
			checktest.Greets("220 no", checktest.Closes),
			checktest.Fail(check.Body,
				`step 2: wrong response " no": no match of "^ ok" in 3 bytes, then the server closed`),
		},
		{
			"silence after the second step",
			[]string{"220 ", ">x", "250"},
			checktest.Dialog("220 ", "<x"),
			checktest.Fail(check.Timeout,
				"no answer within 400ms (connected, step 2 of 3 done, 0 bytes received, not what is expected)"),
		},
		{
			"a reset after the first step",
			[]string{"220 ", ">EHLO", "250"},
			checktest.Dialog("220 ", "<HELO"),
			checktest.Fail(check.Refused,
				"connection reset by peer (connected, step 2 of 3 done, 0 bytes received, not what is expected)"),
		},
		{
			"an endless second response",
			[]string{"220", "250"},
			checktest.Greets("220", checktest.Endless("x")),
			checktest.Fail(check.Body,
				`step 2: wrong response "`+strings.Repeat("x", 57)+`...": "250" not found in the first 65536 bytes`),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			c := TCP{Steps: stepsOf(t, tt.steps...)}

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

// TestTricklingServerTimesOut checks that the timeout applies to the whole run, not to single reads.
func TestTricklingServerTimesOut(t *testing.T) {
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		c.SetNoDelay(true)
		for {
			if _, err := io.WriteString(c, "x"); err != nil {
				return
			}
			c.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
			if _, err := c.Read(make([]byte, 1)); err == io.EOF {
				return
			}
			checktest.AwaitAcknowledged(t, c)
		}
	})
	got := checktest.Ask(t, TCP{Steps: stepsOf(t, "220")}, addr, checktest.Short)
	if got.Outcome != check.Fail || got.Cause != check.Timeout {
		t.Errorf("got %+v, want a timeout", got)
	}
}

func TestStepsIdentity(t *testing.T) {
	c := TCP{Route: connect.Route{Port: 25}, Steps: []Step{
		{
			Expect: []byte("220"),
		}, {Send: []byte("QUIT\r\n"), ExpectMatch: regexp.MustCompile("221")}, {ExpectHex: parseHex(t, "00..")}}}
	want := secret.Identity(`tcp port=25 step expect=220 step send="QUIT\r\n" expect_match=221 step expect_hex=00..`)
	expect(t, "identity", c.String(), want)
}

func TestOneSimulatedTextAnswersAllSteps(t *testing.T) {
	c := TCP{Steps: []Step{{Expect: []byte("one"), DiscardRest: true}, {Send: []byte("?"), Expect: []byte("two")}}}
	got := c.Simulate(t.Context(), check.Target{}, check.Reply{Text: "one two"})
	if got.Outcome != check.Pass {
		t.Errorf("got %+v, want a pass", got)
	}
}

func TestTheRestOfAnEarlierResponseIsNoWrongResponse(t *testing.T) {
	t.Parallel()
	c := TCP{Steps: []Step{{Expect: []byte("220")}, {Send: []byte("NOOP\n"), Expect: []byte("250")}}}
	addr := checktest.Serve(t, checktest.Greets("220 ok", checktest.Hold))
	want := checktest.Fail(check.Timeout,
		"no answer within 400ms (connected, step 1 of 2 done, 5 bytes sent, 3 bytes received, not what is expected)")

	got := checktest.AskFor(t, c, addr, want)

	checktest.Expect(t, got, want)
}

func TestAStepCanDiscardTheRestOfItsResponse(t *testing.T) {
	for discards, want := range map[bool]check.Outcome{false: check.Pass, true: check.Fail} {
		c := TCP{Steps: stepsOf(t, "one", ">?", "two")}
		c.Steps[0].DiscardRest = discards

		got := checktest.Judge(t, c, strings.NewReader("one two"))

		expect(t, fmt.Sprint("outcome if DiscardRest is ", discards), got.Outcome, want)
	}
}
