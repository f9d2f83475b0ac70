//go:build !mutate

package reload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
)

// expectPeer checks the state of the director's only peer, and its problems.
func (d *director) expectPeer(want cluster.PeerState, problems ...problem.Name) {
	d.Helper()
	s := d.group.Status()
	if len(s.Peers) != 1 || s.Peers[0].State != want {
		d.Fatalf("director %s has the peers %+v, want one that is %q", d.name, s.Peers, want)
	}
	d.expectProblemsAfter(0, problems...)
}

func TestPeersShareCommandsWithOwnersAndExpiry(t *testing.T) {
	onSite(t, 2, pairedWeb, func(s *site) {
		// Each director checks all servers.
		s.expectProbes(12)

		s.lb[0].drain(1)
		s.lb[1].setWeight(2, 5)
		s.lb[0].add(7)
		s.lb[0].command(request.Command{Do: request.DoMaintenance, Server: "10.1.0.3", For: "1m"})
		s.lb[1].command(request.Command{Do: request.DoDrain, Server: "10.1.0.1", Owner: "deploy"})
		s.expectTables(5*time.Second, "2=5 4 5 6 7")
		s.lb[1].expectReport("maria on 0")
		s.lb[0].expectPeer(cluster.PeerAgrees)
		s.lb[1].expectPeer(cluster.PeerAgrees)

		s.lb[0].command(request.Command{Do: request.DoResume, Server: "10.1.0.1", Owner: "deploy"})
		s.expectTables(5*time.Second, "2=5 4 5 6 7")

		s.lb[1].resume(1)
		s.lb[1].remove(7)
		s.expectTables(5*time.Second, "1 2=5 4 5 6")

		s.lb[0].kill()
		s.expectTables(50*time.Second, "1 2=5 3 4 5 6")
	})
}

func TestPeersConfirmACommand(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[0].drain(1)
		expect(s, "confirmed by the peer", s.lb[0].group.Overrides.Sync(s.Context()), true)
		expect(s, "known to the peer", s.lb[1].group.Overrides.Names("tcp 10.0.0.1:80") != nil, true)

		s.lb[1].cut(true)
		s.lb[0].drain(2)
		time.Sleep(100 * time.Millisecond)
		s.lb[0].expectPeer(cluster.PeerBehind)
		expect(s, "confirmed by a peer that is cut off", s.lb[0].group.Overrides.Sync(s.Context()), false)
	})
}

func TestPeersMergeTheCommandsOfAPartition(t *testing.T) {
	for name, ahead := range map[string]time.Duration{"resumer is ahead": time.Hour, "resumer is behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 2, idlePair, func(s *site) {
				s.network.SetClock(s.lb[0].ip, ahead)
				s.lb[1].maintain(1)
				s.lb[1].drain(2)
				s.lb[1].drain(3)
				s.expectTables(time.Second, "4 5 6")

				s.lb[0].cut(true)
				for server := 1; server <= 3; server++ {
					s.lb[0].resume(server)
				}
				// This repeats the command that the other director has resumed.
				s.lb[1].maintain(1)
				s.lb[1].maintain(2)
				s.lb[0].drain(4)
				s.lb[1].setWeight(5, 7)
				s.lb[0].expectTable(20*time.Second, "1 2 3 5 6")

				s.lb[0].cut(false)
				s.expectTables(5*time.Second, "3 5=7 6")
				tables := s.lb[1].takeTables()
				if slices.ContainsFunc(tables[1:], func(table string) bool { return strings.Contains(table, "1") }) {
					s.Fatalf("the tables were %q, want server 1 to stay in maintenance throughout", tables)
				}
			})
		})
	}
}

func TestPeersTeachOneThatLostItsState(t *testing.T) {
	const handler = `on("start", function() did(store.get("colour")) store.set("colour", "red") end)`
	onSite(t, 2, idlePair+handler, func(s *site) {
		s.lb[0].drain(1)
		s.lb[0].add(7)
		s.expectTables(time.Second, "2 3 4 5 6 7")

		s.lb[0].kill()
		s.lb[0].deleteState()
		s.forgetTables()
		s.takeActions(0)
		s.lb[0].start()
		s.expectOnlyTable(10*time.Second, "2 3 4 5 6 7")
		s.expectActions(0, "0 red")
	})
}

func TestPeersReportWhoCannotBeReached(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[1].stop()
		time.Sleep(20 * time.Second)
		s.lb[0].expectPeer(cluster.PeerStopped)

		s.lb[1].useSecret("b")
		s.lb[1].start()
		s.lb[1].drain(1)
		s.lb[0].expectTable(20*time.Second, allSix)

		for _, d := range s.lb {
			d.expectPeer(cluster.PeerRejects, problem.PeerUnreachable)
			d.expectReport("a different secret")
		}

		s.lb[1].useSecret("a")
		s.expectTables(5*time.Second, "2 3 4 5 6")
		s.lb[0].expectPeer(cluster.PeerAgrees)

		s.lb[1].kill()
		time.Sleep(10 * time.Second)
		s.lb[0].expectPeer(cluster.PeerUnreachable, problem.PeerUnreachable)
		s.lb[0].expectReport("1 at 10.0.0.3:8849 cannot be reached: connection refused")

		s.lb[0].load(edit(idlePair, "10.0.0.2", "10.0.0.9"))
		s.lb[0].expectReport("none of the peers [10.0.0.9:8849 10.0.0.3:8849] is an address of this director")
	})
}

func TestPeersIgnoreADirectorThatIsNotListed(t *testing.T) {
	onSite(t, 3, edit(idlePair, `"10.0.0.3"`, `"10.0.0.3", "10.0.0.4"`), func(s *site) {
		s.lb[0].load(idlePair)
		s.lb[1].load(idlePair)
		s.lb[2].drain(1)
		s.lb[0].expectTable(20*time.Second, allSix)
		s.lb[1].expectTable(0, allSix)
		s.lb[2].expectReport("peer list")
	})
}

func TestPeersTakeOverCommandsFromBeforeAndFromEtcd(t *testing.T) {
	onSite(t, 2, unsharedWeb, func(s *site) {
		s.lb[0].drain(1)
		s.lb[1].setWeight(2, 5)
		s.loadEverywhere(pairedWeb)
		s.expectTables(10*time.Second, "2=5 3 4 5 6")

		s.loadEverywhere(sharedWeb)
		s.expectTables(10*time.Second, "2=5 3 4 5 6")

		s.lb[1].resume(1)
		s.lb[0].drain(3)
		s.expectTables(5*time.Second, "1 2=5 4 5 6")

		s.loadEverywhere(pairedWeb)
		s.expectTables(10*time.Second, "1 2=5 4 5 6")

		s.lb[1].resume(3)
		s.lb[0].drain(4)
		s.expectTables(5*time.Second, "1 2=5 3 5 6")

		s.loadEverywhere(sharedWeb)
		s.expectTables(10*time.Second, "1 2=5 3 5 6")
	})
}

func TestPeersClaimAKeyOnce(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		key := cluster.Key{Topic: "a", Name: "\xff"}
		claimed := make(chan bool)
		for _, d := range s.lb {
			go func() { claimed <- d.group.Values.Claim(s.Context(), key, time.Minute) }()
		}

		first, second := <-claimed, <-claimed
		if first == second {
			s.Fatalf("both claims are %v, want exactly one to succeed", first)
		}
	})
}

func TestPeersRefuseLeaderRun(t *testing.T) {
	onSite(t, 2, idlePair+`on("reload", function() did(select(2, pcall(leader.run, "dns", did))) end)`, func(s *site) {
		s.lb[0].folder.write("other.lua", `leader.run("job", did)`)
		must(s, s.lb[0].reload())
		actions := s.takeActions(time.Second)
		if len(actions) != 1 || !strings.Contains(actions[0], "elects no leader") {
			s.Fatalf("the policies did %q, want one refusal", actions)
		}
		s.lb[0].expectReport(`leader.run "job"`)
		s.lb[0].expectReport("elects no leader")

		s.lb[1].writePolicy(`leader.run("job", did) ` + sharePair)
		expectError(s, s.lb[1].reload(), "web.lua:1: share { peers } elects no leader")
	})
}

func TestPeersKeepAMarkThatWasSetWithoutShare(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[0].drain(1)
		s.lb[0].drain(2)
		s.expectTables(time.Second, "3 4 5 6")

		s.lb[0].resume(1)
		s.expectTables(5*time.Second, "1 3 4 5 6")

		s.lb[1].load(unsharedIdleWeb)
		s.lb[1].maintain(1)
		s.lb[0].resume(2)
		time.Sleep(time.Second)
		s.lb[1].load(idlePair)
		s.expectTables(5*time.Second, "2 3 4 5 6")

		s.lb[0].resume(1)
		s.expectTables(5*time.Second, allSix)
	})
}

func TestPeersReviveNothingThatWasEndedWithoutShare(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		s.lb[0].maintain(1)
		s.lb[0].setWeight(2, 5)
		s.lb[0].drain(3)
		s.lb[0].add(7)
		s.expectTables(time.Second, "2=5 4 5 6 7")

		s.lb[1].load(unsharedIdleWeb)
		s.lb[1].resume(1)
		s.lb[1].setWeight(2, 1)
		s.lb[1].remove(7)
		s.lb[0].maintain(3) // The next resume knows nothing of this.
		s.lb[1].resume(3)
		s.lb[1].stop()
		s.lb[1].load(idlePair)
		s.lb[1].start()
		s.expectTables(5*time.Second, "1 2 4 5 6")
	})
}

func TestPeersRememberACleanStop(t *testing.T) {
	onSite(t, 2, idlePair, func(s *site) {
		restartFirst := func() {
			s.lb[0].restart()
			time.Sleep(10 * time.Second)
		}
		s.lb[1].stop()
		restartFirst()
		s.lb[0].expectPeer(cluster.PeerStopped)

		s.lb[1].start()
		time.Sleep(5 * time.Second)
		s.lb[1].kill()
		restartFirst()
		s.lb[0].expectPeer(cluster.PeerUnreachable, problem.PeerUnreachable)
	})
}
