package gossip

import (
	"context"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
)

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
