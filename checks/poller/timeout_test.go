package poller_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/poller"
	"luavs/internal/testkit/checktest"
)

// TestLateAskerExtendsDeadlines has an asker that calls Flush long after the time that it was given. The servers are
// not to blame, so each run has the rest of its timeout from then on.
func TestLateAskerExtendsDeadlines(t *testing.T) {
	const limit = 2 * time.Second // enough for a batch on a busy machine
	respond := make(chan struct{})
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "220 ")
		if _, err := io.ReadFull(c, make([]byte, len("EHLO"))); err == nil {
			<-respond
			io.WriteString(c, "250 ")
		}
		checktest.Hold(c)
	})
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	greeting := checks.TCP{Steps: []checks.Step{
		{Expect: []byte("220")}, {Send: []byte("EHLO")}, {Expect: []byte("250")},
	}}
	askTimes(a, poller.BatchSize, question(greeting, addr, limit))

	a.Flush()
	time.Sleep(limit + limit/4)
	a.Flush()
	time.Sleep(limit / 20)
	close(respond)

	expectResults(t, a, poller.BatchSize, checktest.Passing("step 3 of 3 done"))
}

// TestReceivedDataCountsAfterTheDeadline checks that a run whose deadline has passed first reads what has arrived.
func TestReceivedDataCountsAfterTheDeadline(t *testing.T) {
	sent := make(chan struct{})
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "220 ")
		checktest.AwaitAcknowledged(t, c)
		sent <- struct{}{}
		checktest.Hold(c)
	})
	p := poller.NewPoller() // not running, so nothing is read yet
	defer p.Close()
	a := p.Asker(t.Context())
	a.Ask(question(checks.TCP{Expect: []byte("220")}, addr, checktest.Long))
	a.Ask(question(checks.TCP{Expect: []byte("250")}, addr, checktest.Long))
	a.Flush()
	<-sent
	<-sent
	p.Expire(time.Now().Add(2 * checktest.Long))
	p.Deliver()
	var got []check.Outcome
	for _, answer := range a.Answers(nil) {
		got = append(got, answer.Result.Outcome)
	}
	if !slices.Equal(got, []check.Outcome{check.Pass, check.Fail}) {
		t.Errorf("got %v, want a pass and a fail", got)
	}
}

// A response without a length is complete only at the end of the stream.
func TestTheEndOfAResponseCountsAfterTheDeadline(t *testing.T) {
	sent := make(chan struct{})
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		http.ReadRequest(bufio.NewReader(c))
		io.WriteString(c, "HTTP/1.0 200 OK\r\n\r\nall is well")
		c.CloseWrite()
		checktest.AwaitAcknowledged(t, c)
		close(sent)
		checktest.Hold(c)
	})
	p := poller.NewPoller() // not running, so nothing is read yet
	defer p.Close()
	a := p.Asker(t.Context())
	a.Ask(question(checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{}), addr, checktest.Long))
	a.Flush()
	<-sent
	p.Expire(time.Now().Add(2 * checktest.Long))
	p.Deliver()
	if got := a.Answers(nil)[0].Result; got.Outcome != check.Pass {
		t.Errorf("got %+v, want a pass", got)
	}
}

// The timeout for connecting ends only the run whose server has not accepted the connection.
func TestConnectTimeoutEndsOnlyRunsThatAreNotConnected(t *testing.T) {
	accepted := make(chan struct{})
	slow := checktest.Serve(t, func(c *net.TCPConn) {
		close(accepted)
		checktest.Hold(c)
	})
	p := poller.NewPoller() // It is not running, so time passes only by Expire.
	defer p.Close()
	a := p.Asker(t.Context())
	greeting := checks.TCP{Route: connect.Route{ConnectTimeout: time.Minute}, Expect: []byte("220")}
	a.Ask(question(greeting, checktest.Full(t), time.Hour))
	a.Ask(question(greeting, slow, time.Hour))
	a.Flush()
	<-accepted

	for _, step := range []struct {
		after time.Duration
		want  string
	}{
		{59 * time.Minute, "no answer within 1m0s (not connected)"},
		{time.Hour, "no answer within 1h0m0s (connected"},
	} {
		p.Expire(time.Now().Add(step.after))
		p.Deliver()
		answers := a.Answers(nil)
		if len(answers) != 1 || !strings.HasPrefix(answers[0].Result.Reason, step.want) {
			t.Errorf("after %v: got %+v, want only %q", step.after, answers, step.want)
		}
	}
}
