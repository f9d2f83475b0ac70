package poller

import (
	"testing"

	"golang.org/x/sys/unix"

	"luavs/checks/connect"
)

// addConnectedRun adds a run that passes as soon as it is continued, and returns it with the other end of its socket.
func addConnectedRun(t *testing.T, p *Poller, a *Asker) (r *run, peer int) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	r = p.runs.add()
	r.asker, r.socket, r.session = a, socket(pair[0]), NewConnectOnly(connect.Route{})
	return r, pair[1]
}

// Run fetches events without the lock. Meanwhile an asker may end their run, and give its slot to a new one.
func TestAnEventOfAnEndedRunDoesNotReachTheNextRunInItsSlot(t *testing.T) {
	for name, wait := range map[string]func(*Poller, *run){
		"in a batch":   func(_ *Poller, r *run) { r.asker.batch.add(r) },
		"in the epoll": func(_ *Poller, r *run) { r.watchedEvents = receiveEvents },
	} {
		p := NewPoller()
		a := p.Asker(t.Context())

		// A second descriptor keeps the socket in the epoll after its run has ended, as a forked child does.
		ended, peer := addConnectedRun(t, p, a)
		p.watch(ended, receiveEvents)
		inherited, err := unix.Dup(int(ended.socket))
		if err != nil {
			t.Fatal(err)
		}
		p.drop(ended)
		unix.Close(peer)

		next, nextPeer := addConnectedRun(t, p, a)
		unix.Close(nextPeer)
		wait(p, next)

		p.step()

		if p.runs.inFlight != 1 {
			t.Errorf("%s: the event of the earlier run has ended the new one", name)
		}
		unix.Close(inherited)
		p.close()
	}
}

// On a starved machine, some deadline has always passed. Responses would otherwise wait until their own runs time out.
func TestAWaitWhoseDeadlineHasPassedStillReturnsEvents(t *testing.T) {
	p := NewPoller()
	defer p.close()
	r, peer := addConnectedRun(t, p, p.Asker(t.Context()))
	p.watch(r, receiveEvents)
	unix.Close(peer)
	p.epoll.interrupt()

	events := p.epoll.wait()

	if len(events) != 1 {
		t.Errorf("got the events %v, want one", events)
	}
}
