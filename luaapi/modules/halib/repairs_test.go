package halib

import (
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/store"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// startPair returns the groups of two directors that have found each other. It needs virtual time.
func startPair(t *testing.T) (groups []*cluster.Group) {
	connection := cluster.Connection{SecretFile: filepath.Join(t.TempDir(), "secret"), Lease: time.Minute}
	err := os.WriteFile(connection.SecretFile, []byte(strings.Repeat("x", 32)), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	for _, ip := range []string{"10.0.0.2", "10.0.0.3"} {
		connection.Peers = append(connection.Peers, netip.AddrPortFrom(netip.MustParseAddr(ip), cluster.DefaultPeerPort))
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		running.Wait()
		// The timers of memberlist have to run out.
		time.Sleep(time.Hour)
	})
	network := simnet.NewNetwork()
	for i, peer := range connection.Peers {
		group := cluster.New(cluster.Options{
			Name: fmt.Sprint("lb", i+1), Log: slog.New(slog.DiscardHandler), History: &history.Log{},
			Saver: store.Volatile().Records("share"), Host: network.Host(peer.Addr()),
		})
		running.Go(func() { group.Run(t.Context()) })
		group.Declare(t.Context(), &cluster.Spec{Connection: connection})
		groups = append(groups, group)
	}
	time.Sleep(time.Minute)
	return groups
}

// runsIn returns the runs of a remedy that has the same key in each policy of a master, in the order of the paths.
func runsIn(group *cluster.Group, paths []string) (all []*Repairs) {
	store := store.Volatile()
	store.Share(group, paths)
	for _, path := range paths {
		h := &host.Host{Name: path, Store: store}
		h.Candidate.Group = group
		h.VIPs = func() []vrrp.Status { return []vrrp.Status{{ID: 1, State: vrrp.Master}} }
		all = append(all, NewRepairs(h, func() string { return "remedy once/1/" }))
	}
	return all
}

func TestARunCountsOnlyForItsOwnPolicy(t *testing.T) {
	for name, paths := range map[string]struct{ former, current []string }{
		"files of one name": {[]string{"/etc/shop/p.lua", "/etc/blog/p.lua"}, []string{"/etc/shop/p.lua", "/etc/blog/p.lua"}},
		"other directories": {[]string{"/etc/shop.lua", "/etc/blog.lua"}, []string{"/srv/shop.lua", "/srv/blog.lua"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				groups := startPair(t)
				former, current := runsIn(groups[0], paths.former), runsIn(groups[1], paths.current)

				end := former[0].Begin("192.168.0.1:80", ipvs.ServiceKey{})
				defer end()
				time.Sleep(time.Minute)

				inShop, _ := current[0].Inherited()
				inBlog, _ := current[1].Inherited()
				if inShop != 1 || inBlog != 0 {
					t.Errorf("the new master counts %d runs in the first policy and %d in the second, want 1 and 0", inShop, inBlog)
				}
			})
		})
	}
}
