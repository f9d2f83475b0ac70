package gossip_test

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/gossip"
	"luavs/engine/ha/simnet"
)

// A slowDirector needs a while to merge the last state of its peer.
type slowDirector struct{ knowsOfStop atomic.Bool }

func (d *slowDirector) Merge(s gossip.State) {
	if s.Stopping {
		time.Sleep(time.Second)
		d.knowsOfStop.Store(true)
	}
}

func (*slowDirector) State() gossip.State                      { return gossip.State{} }
func (*slowDirector) Swapped(netip.AddrPort, error)            {}
func (*slowDirector) Bulk(netip.AddrPort) (gossip.State, bool) { return gossip.State{}, false }
func (*slowDirector) SentBulk(netip.AddrPort, error)           {}
func (*slowDirector) MergeBulk(gossip.State)                   {}

// What is merged after Run has returned would not be saved.
func TestANodeMergesWhatItHasReceivedBeforeItStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The last probes have to time out.
		defer time.Sleep(time.Minute)
		network := simnet.NewNetwork()
		all := []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:8849"), netip.MustParseAddrPort("10.0.0.2:8849")}
		run := func(own netip.AddrPort, d *slowDirector, period time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), period)
			defer cancel()
			node, err := gossip.Listen(network.Host(own.Addr()), all, d)
			if err != nil {
				t.Error(err)
				return
			}
			node.Run(ctx, gossip.Key{1})
		}
		var first, second slowDirector

		go run(all[0], &first, 5*time.Second)
		run(all[1], &second, 5*time.Second+100*time.Millisecond)

		if !second.knowsOfStop.Load() {
			t.Error("the node has stopped before it had merged the last state of its peer")
		}
	})
}
