package checktest

import (
	"context"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
)

// LimitFor returns the timeout for a run that must have a certain result. Only a run that
// must time out gets a short one, which a busy machine could exceed.
func LimitFor(want check.Result) time.Duration {
	if want.Cause == check.Timeout || want.NoReply {
		return Short
	}
	return Long
}

// Ask runs c once with a timeout, in a [poller.Poller] if possible.
func Ask(t testing.TB, c check.Check, addr netip.AddrPort, limit time.Duration) check.Result {
	t.Helper()
	var res check.Result
	if p := poller.NewPoller(); p.Takes(c) {
		res = askPoller(t, p, poller.Question{Check: c, Target: check.Target{Addr: addr, Service: "tcp 10.0.0.1:80"}, Limit: limit})
	} else {
		res = check.Within(limit, c).Check(t.Context(), check.Target{Addr: addr, Service: "tcp 10.0.0.1:80"})
	}
	if res.Took != 0 {
		t.Errorf("took is %v, want it left to the caller", res.Took)
	}
	return res
}

// askPoller runs p until it has the result of one run.
func askPoller(t testing.TB, p *poller.Poller, q poller.Question) check.Result {
	t.Helper()
	a, stop := Running(t, p)
	defer stop()
	a.Ask(q)
	a.Flush()
	<-a.Ready()
	answers := a.Answers(nil)
	if len(answers) != 1 {
		t.Fatalf("%d answers to one question", len(answers))
	}
	res := answers[0].Result
	if took := answers[0].At.Sub(answers[0].Started); res.Took != took || took <= 0 {
		t.Errorf("took %v, from start to end %v", res.Took, took)
	}
	res.Took = 0
	return res
}

// Running runs p until stop is called, and returns an asker.
func Running(t testing.TB, p *poller.Poller) (a *poller.Asker, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.Run(ctx)
	}()
	return p.Asker(ctx), func() {
		cancel()
		<-ended
	}
}

// Judge returns the result of c for a response.
func Judge(t *testing.T, c poller.Pollable, answer io.Reader) check.Result {
	d := c.NewSession()
	defer d.Free()
	r := check.Start(t.Context())
	return r.Result(poller.RunSession(r, &answering{answer: answer}, d, netip.MustParseAddrPort("192.0.2.1:80")))
}

// An answering connection discards what is written, and reads answer.
type answering struct {
	net.Conn
	answer io.Reader
}

func (a *answering) Write(p []byte) (int, error) { return len(p), nil }

func (a *answering) Read(p []byte) (int, error) { return a.answer.Read(p) }

// Made returns construct(settings), which must not return an error.
func Made[S, C any](t testing.TB, construct func(S) (C, error), settings S) C {
	t.Helper()
	c, err := construct(settings)
	if err != nil {
		t.Fatal(err)
	}
	return c
}
