package notify

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/store"
)

// A site has directors that share as peers and send to one receiver. The first is the VRRP master.
type site struct {
	t       *testing.T
	lb      []*rig
	network *simnet.Network

	// running has the directors that run the notifier.
	running []*rig
}

func peerIP(index int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(index + 2)}) }

func withPeers(t *testing.T, count int, fields string, test func(*site)) {
	connection := cluster.Connection{SecretFile: filepath.Join(t.TempDir(), "secret"), Lease: time.Minute}
	if err := os.WriteFile(connection.SecretFile, []byte(strings.Repeat("x", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	for i := range count {
		connection.Peers = append(connection.Peers, netip.AddrPortFrom(peerIP(i), cluster.DefaultPeerPort))
	}
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, network: simnet.NewNetwork()}
		var groups sync.WaitGroup
		t.Cleanup(func() {
			groups.Wait()
			// The timers of memberlist have to run out.
			time.Sleep(time.Hour)
		})
		for i := range count {
			r, name := newRig(t), fmt.Sprint("lb", i+1)
			group := cluster.New(cluster.Options{
				Name: name, Log: r.bench.Host.Log(), History: &history.Log{},
				Saver: store.Volatile().Records("share"), Host: s.network.Host(peerIP(i)),
			})
			groups.Go(func() { group.Run(t.Context()) })
			group.Declare(t.Context(), &cluster.Spec{Connection: connection})
			r.editList(func(list *model.ProblemList) { list.Director = name })
			r.bench.Host.Candidate.Group = group
			r.load(fields)
			s.lb = append(s.lb, r)
		}
		s.running = s.lb
		s.elect(0)
		s.expect(2 * DefaultGather)
		test(s)
	})
}

func (s *site) elect(master int) {
	for _, r := range s.lb {
		r.become(asBackup)
	}
	s.lb[master].become(asMaster)
}

func (s *site) setOpen(problems ...problem.Problem) {
	for _, r := range s.lb {
		r.setOpen(problems...)
	}
}

// run runs the notifiers for a period. It returns the alerts that have arrived, also as "lb1 problem server-down".
func (s *site) run(period time.Duration) (alerts []Alert, texts []string) {
	var notifiers sync.WaitGroup
	for _, r := range s.running {
		notifiers.Go(func() { r.runUntil(time.Since(r.start) + period) })
	}
	notifiers.Wait()
	for _, r := range s.lb {
		for _, m := range r.accepted {
			for _, a := range m.Alerts {
				alerts = append(alerts, a)
				texts = append(texts, fmt.Sprint(r.Problems().Director, " ", a.Kind, " ", a.Name))
			}
		}
		r.accepted = nil
	}
	return alerts, texts
}

func (s *site) expect(period time.Duration, want ...string) []Alert {
	s.t.Helper()
	alerts, got := s.run(period)
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Fatalf("alerts (-want +got):\n%s", diff)
	}
	return alerts
}

const (
	// promptly is the gather period, and the 30 seconds within which another director steps in.
	promptly = DefaultGather + 30*time.Second

	// atLength outlasts every pause and backoff.
	atLength = maxRetryDelay + time.Minute
)
