package gossip

import (
	"net/netip"
	"slices"

	"github.com/hashicorp/memberlist"
)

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
