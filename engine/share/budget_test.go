package share_test

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/checktest"
	"luavs/engine/journal"
	"luavs/engine/share"
	"luavs/engine/share/sharetest"
)

// weightCount is the number of weights that the tests change together. They take several times the burst of the budget.
const weightCount = 1000

// A link is two connected directors, of which the sender changes weights.
type link struct {
	sender, receiver *share.Group
	// deliveries counts how often the receiver was notified of changes. Each costs a director a pass over its pool.
	deliveries atomic.Int64
}

// newLink runs two directors on a simulated network or etcd until the test ends. It must be called in virtual time.
func newLink(t *testing.T, connection share.Connection) *link {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		running.Wait()
		// The last probes of peers have to time out.
		time.Sleep(time.Minute)
	})

	network := sharetest.NewNetwork()
	etcd := sharetest.NewMemory()
	connection.Lease = 5 * time.Second
	start := func(ip string) *share.Group {
		g := share.New(share.Options{
			Name:    ip,
			Log:     slog.New(slog.DiscardHandler),
			Journal: &journal.Journal{},
			Keeper:  savedState{},
			Dial:    etcd.Dialer(ip),
			Host:    network.Host(netip.MustParseAddr(ip)),
		})
		running.Go(func() { g.Run(ctx) })
		g.Declare(ctx, &share.Spec{Connection: connection})
		return g
	}

	l := &link{sender: start("10.0.0.2"), receiver: start("10.0.0.3")}
	l.receiver.Orders.OnChange(func([]share.Key) { l.deliveries.Add(1) })
	time.Sleep(5 * time.Second)
	return l
}

// newPeerLink is newLink for a pair of peers.
func newPeerLink(t *testing.T) *link {
	secretFile := filepath.Join(t.TempDir(), "secret")
	checktest.Write(t, secretFile, []byte(strings.Repeat("x", 32)))
	peers := []netip.AddrPort{netip.MustParseAddrPort("10.0.0.2:8849"), netip.MustParseAddrPort("10.0.0.3:8849")}
	return newLink(t, share.Connection{Peers: peers, SecretFile: secretFile})
}

func weightKey(n int) share.Key { return share.Key{Topic: "web", Name: strconv.Itoa(n)} }

// setWeights sets all weights on the sender, as a policy does.
func (l *link) setWeights(weight string) {
	for n := range weightCount {
		l.sender.Orders.PutSoon(weightKey(n), []byte(weight), 0)
	}
}

// received returns how many of the receiver's weights have a value.
func (l *link) received(weight string) (count int) {
	for n := range weightCount {
		record, _ := l.receiver.Orders.Get(weightKey(n))
		if string(record.Value) == weight {
			count++
		}
	}
	return count
}

func TestComputedWeightsReachAPeerInFewBatchesWithinHalfAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newPeerLink(t)

		// The second change has to wait for the budget that the first has used.
		for _, weight := range []string{"30", "40"} {
			l.deliveries.Store(0)
			l.setWeights(weight)
			time.Sleep(32 * time.Second)

			if got := l.received(weight); got != weightCount {
				t.Errorf("the peer has weight %s for %d servers, want %d", weight, got, weightCount)
			}
			if got := l.deliveries.Load(); got > 10 {
				t.Errorf("weight %s has arrived in %d batches, want at most 10", weight, got)
			}
		}
	})
}

func TestComputedWeightsReachEtcdInFullBatchesWithinTheirBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t, share.Connection{})

		l.setWeights("30")
		time.Sleep(time.Minute)

		if got := l.received("30"); got > weightCount*3/4 {
			t.Errorf("%d weights have arrived after a minute, want at most %d", got, weightCount*3/4)
		}

		time.Sleep(3 * time.Minute)

		if got := l.received("30"); got != weightCount {
			t.Errorf("%d weights have arrived in the end, want %d", got, weightCount)
		}
		if got := l.deliveries.Load(); got > 15 {
			t.Errorf("the weights have arrived in %d batches, want at most 15", got)
		}
	})
}
