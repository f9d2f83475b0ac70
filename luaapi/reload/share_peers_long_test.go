//go:build !race || extended

package reload

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/share"
)

// Peers get commands while they are cut off, restart, lose their state and have wrong clocks. Afterwards they have one
// table, agree and rest. Server 5, which was drained at the start, stays out as long as one of them remembers that.
func TestPeersChaos(t *testing.T) {
	for seed := range *shareSeeds {
		directors, policy := 2, idlePair
		if seed%4 == 3 {
			directors, policy = 3, strings.Replace(idlePair, `"10.0.0.3"`, `"10.0.0.3", "10.0.0.4"`, 1)
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onSite(t, directors, policy, func(s *site) {
				s.lb[0].order("drain", 5)
				s.after(time.Second, "1 2 3 4 6")
				r := rand.New(rand.NewPCG(seed, 0))
				for range 3 {
					s.disturbPeers(r, policy)
					s.wantPeersAgree(policy)
				}
			})
		})
	}
}

func (s *site) disturbPeers(r *rand.Rand, policy string) {
	forgetful := s.lb[r.IntN(len(s.lb))]
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	for range 50 {
		d := s.lb[r.IntN(len(s.lb))]
		do := pick("drain", "maintenance", "resume", "resume", "weight", "add", "remove", "kill", "end", "lose", "cut", "cut", "clock", "load")
		server := pick("1", "2", "3", "7")
		d.Log(time.Now(), d.name, do, server)
		switch {
		case d.stop == nil:
			d.start()
		case do == "lose" && d == forgetful:
			d.loseState()
		case do == "kill", do == "lose":
			d.kill()
		case do == "end":
			d.end()
		case do == "cut":
			d.cut(r.IntN(2) == 0)
		case do == "clock":
			d.network.SetClock(d.ip, time.Duration(r.IntN(49)-24)*time.Hour)
		case do == "load":
			d.load(strings.Replace(policy, `real_server "10.1.0.`+server+`:80",`, "", 1))
		default:
			o := engine.Order{Do: do, Server: "10.1.0." + server}
			if do == "weight" || do == "add" {
				o.Weight = new(r.IntN(4))
			} else if do != "remove" {
				o.Owner = pick("", "deploy")
			}
			d.set.engine.Order(d.Context(), o) // many do not apply
		}
		time.Sleep(time.Millisecond << r.IntN(14))
	}
}

// wantPeersAgree ends all faults first.
func (s *site) wantPeersAgree(policy string) {
	s.Helper()
	for _, d := range s.lb {
		d.cut(false)
		d.load(policy)
		if d.stop == nil {
			d.start()
		}
	}
	time.Sleep(30 * time.Second)
	writes := s.lb[0].group.Status().Writes
	table := s.lb[0].table()
	s.forgetTables()
	s.only(30*time.Second, table)
	if strings.Contains(table, "5") || !strings.Contains(table, "6") {
		s.Fatalf("the table is %q", table)
	}
	if s.lb[0].group.Status().Writes != writes {
		s.Fatal("records change at rest")
	}
	for _, d := range s.lb {
		peers := d.group.Status().Peers
		if slices.ContainsFunc(peers, func(p share.Peer) bool { return p.State != share.PeerAgrees }) {
			s.Fatalf("director %s has the peers %+v", d.name, peers)
		}
		if got, want := d.owners(), s.lb[0].owners(); got != want {
			s.Fatalf("director %s has the owners %s, want %s", d.name, got, want)
		}
	}
}

// owners returns who keeps which server out, and how.
func (d *director) owners() string {
	status, err := d.set.engine.Status(d.Context())
	must(d, err)
	var all []string
	for _, srv := range status.Policies[0].Services[0].Servers {
		if srv.Mark == nil {
			continue
		}
		for _, m := range append(srv.OtherMarks, *srv.Mark) {
			all = append(all, fmt.Sprint(srv.Addr, " ", m.Kind, " ", m.Owner))
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestPeersReviveNothingAfterAWeek(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[1].order("maintenance", 1)
		s.lb[1].order("weight", 2, 5)
		s.lb[1].order("add", 7)
		s.lb[1].order("drain", 3)
		s.after(time.Second, "2=5 4 5 6 7")
		s.lb[1].kill()
		s.lb[0].order("resume", 1)
		s.lb[0].order("weight", 2, 1)
		s.lb[0].order("remove", 7)
		s.lb[0].end()
		time.Sleep(7 * 24 * time.Hour)
		s.lb[0].start()
		time.Sleep(61 * time.Minute)
		if r, known := s.lb[0].group.Orders.Get(share.Key{Topic: "tcp 10.0.0.1:80", Name: "10.1.0.1:80/mark/operator"}); known {
			s.Fatalf("the resume is still known, so this proves nothing: %+v", r)
		}
		s.lb[0].end()
		s.lb[1].start() // alone, so it applies its old commands
		s.after(5*time.Second, "2=5 4 5 6 7")
		s.forgetTables()
		s.lb[0].start()
		s.after(10*time.Second, "1 2 4 5 6")
		var tables []string
		s.locked(func() { tables = slices.Clone(s.lb[0].tables) })
		if len(tables) > 1 {
			s.Fatalf("the director that stayed has had %q", tables)
		}
	})
}

func TestPeersReportTheirDrains(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[1].connectToFirst(3)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(5*time.Second, "1", "")
		s.lb[1].drainOfFirst(0, "1", "")
		s.lb[1].connectToFirst(0)
		s.lb[0].drainOfFirst(5*time.Second, "", "")

		s.lb[1].cut(true)
		s.lb[0].order("resume", 1)
		s.lb[0].order("drain", 1)
		s.lb[0].drainOfFirst(2*time.Second, "1", "") // the report on the earlier drain does not count
		s.lb[0].drainOfFirst(11*time.Minute, "", "commands do not reach 1")
		s.lb[1].cut(false)
		s.lb[0].drainOfFirst(5*time.Second, "", "")

		s.lb[1].end()
		s.lb[0].drainOfFirst(9*time.Minute, "", "1 has recently stopped")
		s.lb[0].drainOfFirst(2*time.Minute, "", "")
	})
}

func TestPeersBoundTheChangesOfComputedWeights(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[0].load(idlePair + `local n = 1 every("100ms", function() n = n + 1 for i = 1, 3 do web.servers[i].weight = n end end)`)
		time.Sleep(30 * time.Second)
		if writes := s.lb[0].group.Status().Writes; writes < 100 || writes > 400 {
			s.Fatalf("%d of 900 weights were sent", writes)
		}
		s.lb[0].order("drain", 4)
		time.Sleep(200 * time.Millisecond)
		if table := s.lb[1].table(); slices.Contains(strings.Fields(table), "4") {
			s.Fatalf("a drain waits behind the weights: %s", table)
		}
	})
}
