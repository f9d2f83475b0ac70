package proxy

import (
	"io"
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
	"luavs/ipvs"
)

// withSilentServer returns a rig whose next client waits for a destination that completes no handshake.
func withSilentServer(t *testing.T, scheduler string) (*rig, *destination) {
	r := newRig(t)
	r.service.spec.Scheduler = scheduler
	addr := checktest.Full(t)
	r.service.setDestination(ipvs.Destination{Addr: addr, Weight: 100}, addr, false)
	for _, d := range r.service.destinations {
		if d.addr == addr {
			return r, d
		}
	}
	t.Fatal("the service lacks the destination")
	return nil, nil
}

// acceptAndWait lets the worker accept a client, and then look at its handshake as if some time had passed.
func (r *rig) acceptAndWait(d time.Duration) *connection {
	r.awaitEvent(int32(r.service.firstListener().fd), unix.POLLIN)
	r.accept(r.service.firstListener())
	c := r.handshakes[0].connection
	r.handshakes[0].began = time.Now().Add(-d)
	r.moveLate()
	return c
}

func TestAClientLeavesOnlyAServerThatIsMuchLaterThanBefore(t *testing.T) {
	// The durations are so long that the time of the test itself does not matter.
	for name, tt := range map[string]struct {
		scheduler      string
		previous, took time.Duration
		moves          bool
	}{
		"it is late":                 {"wrr", time.Minute, 5 * time.Minute, true},
		"it is far away":             {"wrr", time.Minute, 2 * time.Minute, false},
		"it is its first handshake":  {"wrr", 0, time.Hour, false},
		"clients stick to a primary": {"fo", time.Minute, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			r, silent := withSilentServer(t, tt.scheduler)
			if tt.previous > 0 {
				silent.pace.noteComplete(tt.previous)
			}
			r.dial()

			c := r.acceptAndWait(tt.took)

			if hasMoved := c.to != silent; hasMoved != tt.moves {
				t.Errorf("got moved %v, want %v", hasMoved, tt.moves)
			}
		})
	}
}

func TestAClientMovesOnceAndLosesNoData(t *testing.T) {
	const request = "POST / HTTP/1.1\r\n\r\n"
	r, silent := withSilentServer(t, "wrr")
	silent.pace.noteComplete(time.Millisecond)
	client := r.dial()
	io.WriteString(client, request)

	c := r.acceptAndWait(time.Second)

	if c.late() != silent || c.mayMove() {
		t.Errorf("got late %v and may move %v, want the silent server and false", c.late(), c.mayMove())
	}
	server := r.opened(r.server.AcceptTCP())
	r.start()
	expectText(t, server, request)
}

func TestAClientWaitsForALateServerIfThereIsNoOther(t *testing.T) {
	r, silent := withSilentServer(t, "wrr")
	silent.pace.noteComplete(time.Millisecond)
	addr := r.server.Addr().(*net.TCPAddr).AddrPort()
	r.service.setDestination(ipvs.Destination{Addr: addr}, addr, false)
	r.dial()

	if c := r.acceptAndWait(time.Second); c.to != silent || c.ended {
		t.Errorf("got the destination %v and ended %v, want it to wait", c.to, c.ended)
	}
}

func TestACompleteHandshakeSetsThePatience(t *testing.T) {
	r := newRig(t)
	r.dial()
	c, _ := r.admit()
	r.handleUntil("the handshake is complete", func() bool { return !c.server.connecting })
	r.handshakes[0].began = time.Now().Add(-time.Minute)

	r.moveLate()

	if got := c.to.pace.takePatience(0); got < slowFactor*time.Minute || len(r.handshakes) > 0 {
		t.Errorf("got %v and %d pending handshakes, want at least four minutes and none", got, len(r.handshakes))
	}
}

// A server whose route has become longer must be able to get its clients back.
func TestOneClientNowAndThenWaitsLongerForAServerThatAllLeave(t *testing.T) {
	var pace handshakePace
	pace.noteComplete(time.Millisecond)
	pace.noteLeft(0)
	for _, step := range []struct {
		second int64
		want   time.Duration
	}{
		{trialEvery - 1, minPatience},
		{trialEvery, time.Second},
		{trialEvery, minPatience},
		{2 * trialEvery, time.Second},
	} {
		if got := pace.takePatience(step.second); got != step.want {
			t.Errorf("second %d: got %v, want %v", step.second, got, step.want)
		}
		pace.noteLeft(step.second)
	}

	pace.noteComplete(300 * time.Millisecond)
	if got, want := pace.takePatience(9*trialEvery), 1200*time.Millisecond; got != want {
		t.Errorf("after a handshake of 300ms: got %v, want %v", got, want)
	}
}
