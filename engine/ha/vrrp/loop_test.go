package vrrp

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A slowProber is a network whose probes do not finish until release is closed.
type slowProber struct {
	simulated
	started atomic.Int32
	release chan struct{}
}

func (p *slowProber) probe([]target) probeAnswers {
	p.started.Add(1)
	<-p.release
	return nil
}

func TestOnlyOneProbeRunsAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		prober := &slowProber{release: make(chan struct{})}
		defer close(prober.release)
		l := newLoop(prober)
		l.post = func(func()) {}

		for range 2 {
			l.probes[&instance{}] = []target{{}}
			l.startProbes()
		}
		synctest.Wait()

		if got := prober.started.Load(); got != 1 {
			t.Errorf("got %d running probes, want 1", got)
		}
	})
}

func TestTheOldestEventIsDroppedIfTheDaemonDoesNotRead(t *testing.T) {
	l := newLoop(simulated{})
	l.record(event{Name: "oldest"})

	for range maxEvents {
		l.record(event{Name: "later"})
	}

	expect(t, "waiting events", len(l.events), maxEvents)
	expect(t, "first event", l.events[0].Name, "later")
}

func TestAFailedReadingKeepsTheKnownInterfaces(t *testing.T) {
	l := newLoop(simulated{})
	known := linksOf(upLink("eth0", 2))
	l.noteLinks(known, nil)

	l.noteLinks(links{}, errors.New("timeout"))

	expect(t, "interfaces", l.links, known)
	expect(t, "problem", l.linkProblem, "read the interfaces: timeout")
}

func TestOtherInstancesAreWokenOnlyIfOneIsDropped(t *testing.T) {
	for _, tt := range []struct {
		name string
		end  ending
		want bool
	}{
		{"continues", continues, false},
		{"is removed", removed, true},
	} {
		in := newTestInstance(testSpec(3), host(2))
		in.group.due = time.Now()
		in.loop.instances = []*instance{in, {end: tt.end, group: &group{}}}

		in.loop.dropFinished()

		expect(t, "woken if another "+tt.name, in.group.due.IsZero(), tt.want)
	}
}
