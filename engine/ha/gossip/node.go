package gossip

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// A [Node] swaps the state of its director with each peer. What would delay a swap follows as a bulk message.

const (
	swapTimeout  = 3 * time.Second
	leaveTimeout = time.Second / 2

	// Changes gather for swapPause after a swap, plus bytePause for each byte of the state, which makes 1 MB a second.
	swapPause = 20 * time.Millisecond
	bytePause = time.Microsecond

	// retryPause is the delay after a swap has failed.
	retryPause = time.Second

	// repeatPause is the interval of swaps while nothing changes. They find a firewall that passes only the probes.
	repeatPause = 10 * time.Second
)

// ErrRejected says that something listens at the address of a peer, but does not exchange states.
var ErrRejected = errors.New("accepts connections, but does not exchange commands")

// A Director is what a node works for. Its methods are called concurrently.
type Director interface {
	// State returns what to send in a swap, and Merge gets what a listed peer with the same key has sent.
	State() State
	Merge(State)

	// Swapped gets the result of each swap that this node has begun, after the Merge of that swap.
	Swapped(peer netip.AddrPort, err error)

	// Bulk returns what a peer lacks and State withholds: the whole state for the sake of its values, or offers. SentBulk
	// gets the result of sending it, and the peer's MergeBulk gets the state.
	Bulk(peer netip.AddrPort) (s State, isOwed bool)
	SentBulk(peer netip.AddrPort, err error)
	MergeBulk(State)
}

// A Node keeps the state of a director and those of its peers in step.
type Node struct {
	director Director
	sockets  *sockets

	// A peer's channel in due receives when a swap is wanted, and that in heard when its state was merged.
	due   map[netip.AddrPort]chan struct{}
	heard map[netip.AddrPort]chan struct{}

	// stateSize is the size of this director's state in the last swap, in bytes.
	stateSize  atomic.Int64
	isStopping atomic.Bool
}

// Listen opens the port of this director, which is one of all. The caller must call [Node.Run], which closes it.
func Listen(host Host, all []netip.AddrPort, d Director) (*Node, error) {
	s, err := listen(host, all)
	if err != nil {
		return nil, err
	}
	n := &Node{
		director: d,
		sockets:  s,
		due:      map[netip.AddrPort]chan struct{}{},
		heard:    map[netip.AddrPort]chan struct{}{},
	}
	for _, peer := range s.peers {
		n.due[peer] = make(chan struct{}, 1)
		n.heard[peer] = make(chan struct{}, 1)
	}
	return n, nil
}

// Addr returns the address of this director.
func (n *Node) Addr() netip.AddrPort { return n.sockets.own }

// Spread has the state sent to all peers soon. It never blocks.
func (n *Node) Spread() {
	for peer := range n.due {
		n.Greet(peer)
	}
}

// Greet is Spread for one peer.
func (n *Node) Greet(peer netip.AddrPort) { wake(n.due[peer]) }

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run swaps states until ctx ends. Then it takes at most half a second to tell the peers that it stops.
func (n *Node) Run(ctx context.Context, key Key) error {
	list, err := memberlist.Create(n.config(key))
	if err != nil {
		n.sockets.Shutdown()
		return err
	}
	var running sync.WaitGroup
	for peer := range n.due {
		running.Go(func() { n.keepSwapping(ctx, list, peer) })
		running.Go(func() { n.keepSendingBulk(ctx, list, peer) })
	}
	<-ctx.Done()
	n.leave(list)
	running.Wait()
	return nil
}

func (n *Node) config(key Key) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Transport = n.sockets
	c.SecretKey = key[:]
	c.Delegate = delegate{n}
	c.Events = delegate{n}
	c.TCPTimeout = swapTimeout
	c.EnableCompression = false

	// Unlike the name of a director, its address is certain to be unique.
	c.Name = n.Addr().String()

	// The library would not say whether its own swaps succeed.
	c.PushPullInterval = 0

	// It would log each probe. What matters is in the errors of swaps.
	c.LogOutput = io.Discard
	return c
}

func (n *Node) keepSwapping(ctx context.Context, list *memberlist.Memberlist, peer netip.AddrPort) {
	for ctx.Err() == nil {
		err := n.swap(list, peer)
		if ctx.Err() != nil {
			return
		}
		n.director.Swapped(peer, err)
		next := repeatPause
		if err != nil {
			next = retryPause
		}
		sleep(ctx, swapPause+time.Duration(n.stateSize.Load())*bytePause)
		select {
		case <-n.due[peer]:
		case <-time.After(next):
		case <-ctx.Done():
		}
	}
}

// swap sends the state to a peer and merges the peer's. In memberlist, that is what joining does.
func (n *Node) swap(list *memberlist.Memberlist, peer netip.AddrPort) error {
	_, err := list.Join([]string{peer.String()})
	if tooLarge := checkSize(int(n.stateSize.Load())); tooLarge != nil {
		return tooLarge
	}
	if err == nil {
		return nil
	}
	cause := n.sockets.dialError(peer)
	if cause == nil {
		return ErrRejected
	}
	if op, ok := errors.AsType[*net.OpError](cause); ok {
		// The rest of the error repeats the addresses.
		cause = op.Err
	}
	return fmt.Errorf("cannot be reached: %w", cause)
}

// leave sends the last state, which tells a clean stop from a crash, and shuts down. A peer that misses it catches up
// at the next start.
func (n *Node) leave(list *memberlist.Memberlist) {
	n.isStopping.Store(true)
	limit := time.AfterFunc(leaveTimeout, n.sockets.close)
	defer limit.Stop()
	var last sync.WaitGroup
	for peer := range n.due {
		last.Go(func() { n.swap(list, peer) })
		last.Go(func() { n.sendBulk(list, peer) })
	}
	last.Wait()
	list.Shutdown()
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// A swap has to be quick, because an operator waits for it. A director with many stored values therefore withholds
// them from its swaps, and sends its whole state on another connection, as a reliable message of memberlist.

// bulkTimeout limits such a message. It is enough for MaxState at half a megabit per second.
const bulkTimeout = 5 * time.Minute

// keepSendingBulk sends a peer the values and offers that it lacks. It looks after each state that the peer has sent,
// since only those say what has arrived.
func (n *Node) keepSendingBulk(ctx context.Context, list *memberlist.Memberlist, peer netip.AddrPort) {
	for {
		select {
		case <-n.heard[peer]:
		case <-ctx.Done():
			return
		}
		size := n.sendBulk(list, peer)
		if size > 0 {
			sleep(ctx, time.Duration(size)*bytePause)
		}
	}
}

// sendBulk sends what a peer lacks, and returns the size of that.
func (n *Node) sendBulk(list *memberlist.Memberlist, peer netip.AddrPort) int {
	s, isOwed := n.director.Bulk(peer)
	if !isOwed {
		return 0
	}
	s.From = n.Addr()
	text := s.encode()
	err := checkSize(len(text))
	if err == nil {
		member := &memberlist.Node{Name: peer.String(), Addr: peer.Addr().AsSlice(), Port: peer.Port()}
		err = list.SendReliable(member, text)
	}
	n.director.SentBulk(peer, err)
	return len(text)
}

// A delegate takes the calls of memberlist.
type delegate struct{ *Node }

// LocalState returns what to send in a swap. That is nothing if the state is too large, which [Node.swap] reports.
func (d delegate) LocalState(bool) []byte {
	s := d.director.State()
	s.From = d.Addr()
	s.Stopping = d.isStopping.Load()
	text := s.encode()
	d.stateSize.Store(int64(len(text)))
	if checkSize(len(text)) != nil {
		return nil
	}
	return text
}

// MergeRemoteState receives what a peer has sent in a swap.
func (d delegate) MergeRemoteState(text []byte, _ bool) {
	if s, ok := d.parse(text); ok {
		d.director.Merge(s)
		wake(d.heard[s.From])
	}
}

// NotifyMsg receives what [Node.sendBulk] has sent.
func (d delegate) NotifyMsg(text []byte) {
	if s, ok := d.parse(text); ok {
		d.director.MergeBulk(s)
	}
}

// parse decodes a state, and reports whether it is valid and comes from a peer.
func (d delegate) parse(text []byte) (State, bool) {
	s, ok := parseState(text)
	return s, ok && slices.Contains(d.sockets.peers, s.From)
}

// NotifyLeave follows failed probes. It only starts a swap, whose result says how the peer is.
func (d delegate) NotifyLeave(member *memberlist.Node) {
	peer, _ := netip.ParseAddrPort(member.Name)
	d.Greet(peer)
}

func (delegate) NotifyJoin(*memberlist.Node)     {}
func (delegate) NotifyUpdate(*memberlist.Node)   {}
func (delegate) NodeMeta(int) []byte             { return nil }
func (delegate) GetBroadcasts(_, _ int) [][]byte { return nil }
