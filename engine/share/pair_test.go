package share_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/checktest"
	"luavs/engine/journal"
	"luavs/engine/share"
	"luavs/engine/share/sharetest"
)

// savedState is a keeper that only recalls.
type savedState map[string]json.RawMessage

func (savedState) Keep(string, any) {}

func (s savedState) Recall() map[string][]byte {
	all := map[string][]byte{}
	for key, text := range s {
		all[key] = text
	}
	return all
}

// The fixture never changes. In it, the first director has deleted an order that the second still has, and the second
// has given another.
func TestPeersContinueFromTheSavedStateOfAnEarlierRelease(t *testing.T) {
	var saved map[netip.Addr]savedState
	text, _ := os.ReadFile("testdata/peers-0.5.0.json")
	if err := json.Unmarshal(text, &saved); err != nil || len(saved) != 2 {
		t.Fatal(err)
	}
	spec := &share.Spec{Connection: share.Connection{SecretFile: filepath.Join(t.TempDir(), "secret"), Lease: 5 * time.Second}}
	checktest.Write(t, spec.SecretFile, []byte(strings.Repeat("x", 32)))
	for ip := range saved {
		spec.Peers = append(spec.Peers, netip.AddrPortFrom(ip, share.DefaultPeerPort))
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		network := sharetest.NewNetwork()
		var groups []*share.Group
		for ip, state := range saved {
			g := share.New(share.Options{Name: ip.String(), Log: slog.New(slog.DiscardHandler), Journal: &journal.Journal{}, Keeper: state, Host: network.Host(ip)})
			go g.Run(ctx)
			g.Declare(ctx, spec)
			groups = append(groups, g)
		}
		time.Sleep(time.Minute) // until both have stopped
		for _, g := range groups {
			resumed, _ := g.Orders.Get(share.Key{Topic: "web", Name: "resumed"})
			given, _ := g.Orders.Get(share.Key{Topic: "web", Name: "new"})
			if resumed.Value != nil || given.By != "lb2" {
				t.Errorf("%s has %+v and %+v", g.Name, resumed, given)
			}
		}
	})
}

// The fixture never changes.
func TestAPeerStaysStoppedInTheSavedStateOfAnEarlierRelease(t *testing.T) {
	var saved savedState
	text, _ := os.ReadFile("testdata/stopped-peer-0.5.0.json")
	if err := json.Unmarshal(text, &saved); err != nil {
		t.Fatal(err)
	}
	g := share.New(share.Options{Name: "lb1", Keeper: saved})
	ended, cancel := context.WithCancel(t.Context())
	cancel() // the group does not run, so Declare must not wait for it
	g.Declare(ended, &share.Spec{Connection: share.Connection{Peers: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.3:8849")}}})
	if peers := g.Status().Peers; len(peers) != 1 || peers[0].State != share.PeerStopped {
		t.Errorf("the peers are %+v", peers)
	}
}
