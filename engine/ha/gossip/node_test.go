package gossip

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A fake is a director on a real socket.
type fake struct {
	state State

	// bulk is what it owes its peer, unless it is nil.
	bulk *State

	// If bulkGate is not nil, Bulk waits until it is closed.
	bulkGate chan struct{}

	mu         sync.Mutex
	merged     []State
	mergedBulk []State
	bulkCalls  int
	swaps      int
	err        error
}

func (f *fake) State() State { return f.state }

func (f *fake) Merge(s State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.merged = append(f.merged, s)
}

func (f *fake) Swapped(_ netip.AddrPort, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.swaps++
	f.err = err
}

func (f *fake) Bulk(netip.AddrPort) (State, bool) {
	f.mu.Lock()
	f.bulkCalls++
	f.mu.Unlock()
	if f.bulkGate != nil {
		<-f.bulkGate
	}
	if f.bulk == nil {
		return State{}, false
	}
	return *f.bulk, true
}

func (*fake) SentBulk(netip.AddrPort, error) {}

func (f *fake) MergeBulk(s State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mergedBulk = append(f.mergedBulk, s)
}

// await waits for a condition, which it calls with the lock held.
func (f *fake) await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	servertest.Await(t, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		return servertest.Want(condition(), "want that %s; it has merged %d states, and the last error is %v",
			what, len(f.merged), f.err)
	})
}

// start runs a node at the first free one of all addresses, until the test ends.
func (f *fake) start(t *testing.T, all []netip.AddrPort, key Key) *Node {
	node, err := Listen(Machine{}, all, f)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { node.Run(t.Context(), key) })
	t.Cleanup(running.Wait)
	return node
}

func twoPorts(t *testing.T) []netip.AddrPort {
	return []netip.AddrPort{servertest.Port(t), servertest.Port(t)}
}

// startPair runs two directors on one host, and returns the node of the first, which has the key {1}.
func startPair(t *testing.T, first, second *fake, secondKey Key) *Node {
	all := twoPorts(t)
	other := second.start(t, all, secondKey)
	node := first.start(t, all, Key{1})
	// This saves the wait for a retry if the first attempt came too early.
	other.Spread()
	return node
}

func TestBulkDataArrivesApartFromSwaps(t *testing.T) {
	a, b := &fake{bulk: &State{Name: "bulk"}}, &fake{}

	startPair(t, a, b, Key{1})

	b.await(t, "b has the bulk", func() bool { return len(b.mergedBulk) > 0 && b.mergedBulk[0].Name == "bulk" })
}

func TestSwapsContinueWhileBulkDataIsStuck(t *testing.T) {
	a := &fake{bulkGate: make(chan struct{})}
	defer close(a.bulkGate)
	node := startPair(t, a, &fake{}, Key{1})
	swapsBefore := 0
	a.await(t, "the bulk is stuck", func() bool {
		swapsBefore = a.swaps
		return a.bulkCalls > 0
	})

	a.await(t, "further swaps succeed", func() bool {
		node.Spread()
		return a.swaps > swapsBefore+1 && a.err == nil
	})
}

func TestAPeerThatDoesNotListenCannotBeReached(t *testing.T) {
	a := &fake{}

	a.start(t, twoPorts(t), Key{1})

	const want = "cannot be reached: connect: connection refused"
	a.await(t, "the peer "+want, func() bool { return fmt.Sprint(a.err) == want })
}

func TestNodesSwapStates(t *testing.T) {
	a, b := &fake{state: State{Name: "a"}}, &fake{state: State{Name: "b"}}
	startPair(t, a, b, Key{1})
	a.await(t, "a has heard b", func() bool { return len(a.merged) > 0 && a.merged[0].Name == "b" })
	b.await(t, "b has heard a", func() bool { return len(b.merged) > 0 && b.merged[0].Name == "a" })
}

func TestAnotherKeyChangesNothing(t *testing.T) {
	a, b := &fake{}, &fake{}
	startPair(t, a, b, Key{2})
	for _, f := range []*fake{a, b, a} {
		f.await(t, "it is rejected", func() bool { return errors.Is(f.err, ErrRejected) && f.merged == nil })
	}
}

func TestAStateOverTheLimitIsNotSent(t *testing.T) {
	a, b := &fake{state: State{Name: strings.Repeat("a", MaxState)}}, &fake{}
	startPair(t, a, b, Key{1})
	const want = "the limit is 16 MiB"
	a.await(t, "it reports that "+want, func() bool { return strings.Contains(fmt.Sprint(a.err), want) })
	b.await(t, "it has merged nothing", func() bool { return b.merged == nil })
}
