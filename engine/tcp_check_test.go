package engine

import (
	"context"
	"log/slog"
	"net"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/ipvs"
)

// The poller runs TCP checks. They go on after a reload that cancelled some, and none is forgotten when
// only one may run at a time.
func TestTCPChecksHaveResultsAcrossReloads(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	e := New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- e.Run(ctx) }()
	listening := l.Addr().(*net.TCPAddr).AddrPort()
	probe := checks.TCP{Route: checks.Route{Addr: listening.Addr(), Port: listening.Port()}}
	for range 3 {
		c := farm(probe)
		c.ProbesAtOnce = 1
		for i := range c.Services[0].Servers {
			c.Services[0].Servers[i].Checks[0].Schedule = model.Every(10 * time.Millisecond)
		}
		if err := e.Load(ctx, c); err != nil {
			t.Fatal(err)
		}
		awaitRuns(t, e)
	}
	stop()
	<-ended
}

// awaitRuns waits until each check has run three times more.
func awaitRuns(t *testing.T, e *Engine) {
	t.Helper()
	var first []uint64
	servertest.Await(t, func() error {
		status, err := e.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		done := first != nil
		for i, s := range status.Policies[0].Services[0].Servers {
			if len(first) <= i {
				first = append(first, s.Checks[0].Runs)
			}
			done = done && s.State == health.StateUp && s.Checks[0].Runs >= first[i]+3
		}
		return servertest.Want(done, "too few runs: %+v", status)
	})
}
