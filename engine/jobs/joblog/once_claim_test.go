package joblog

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/store"
)

// hourlyAtHalfMinute has a run half a minute after each full hour, and so soon after a test begins.
type hourlyAtHalfMinute struct{}

func (hourlyAtHalfMinute) Next(after time.Time) time.Time {
	const offset = 30 * time.Second
	return after.Add(-offset).Truncate(time.Hour).Add(time.Hour + offset)
}

// A backup is lb2 of a pair, at the time when a run is due. The test sets the result of the election.
type backup struct {
	*JobClaim
	lead    model.Leadership
	run     DueRun
	master  *JobClaim
	network *simnet.Network
}

var peers = []netip.AddrPort{netip.MustParseAddrPort("10.0.0.2:7946"), netip.MustParseAddrPort("10.0.0.3:7946")}

func withBackup(t *testing.T, test func(*testing.T, *backup)) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("0123456789abcdef", 4)), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		// The last probes of peers must time out before virtual time ends.
		defer time.Sleep(time.Minute)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		b := &backup{lead: model.Leadership{Other: "lb1", Since: time.Now()}, network: simnet.NewNetwork()}
		join := func(name string, addr netip.AddrPort, lead func() model.Leadership) *JobClaim {
			group := cluster.New(cluster.Options{
				Name: name, Log: slog.New(slog.DiscardHandler), History: &history.Log{},
				Saver: store.Volatile().Records("share"), Host: b.network.Host(addr.Addr()),
			})
			go group.Run(ctx)
			group.Declare(ctx, &cluster.Spec{Connection: cluster.Connection{Peers: peers, SecretFile: secret}})
			once := &model.JobOnce{Key: func() (string, string) { return "jobs", "report" }, Leadership: lead}
			return NewJobClaim(model.Job{Schedule: hourlyAtHalfMinute{}, Tracking: &model.Tracking{Once: once}}, group)
		}
		b.master = join("lb1", peers[0], func() model.Leadership { return model.Leadership{IsHere: true} })
		b.JobClaim = join("lb2", peers[1], func() model.Leadership { return b.lead })
		due := hourlyAtHalfMinute{}.Next(time.Now())
		time.Sleep(time.Until(due))
		b.run = DueRun{Due: due, Start: due}
		test(t, b)
	})
}

// expect waits, and compares the action under the result of an election.
func (b *backup) expect(t *testing.T, wait time.Duration, lead model.Leadership, want TurnAction) {
	t.Helper()
	time.Sleep(wait)
	b.lead = lead
	b.run.Cutoff = time.Now().Add(-time.Minute)
	b.run.IsTooLate = b.run.Start.Before(b.run.Cutoff)
	if got := b.Decide(b.run, time.Now()); got.Action != want {
		t.Errorf("%v after the run was due, with %+v: got %+v, want the action %d", time.Since(b.run.Due), lead, got, want)
	}
}

func TestABackupThatWasUnpluggedMakesNoRunUp(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.network.Cut(peers[1].Addr(), true)
		b.master.ClaimRun(t.Context(), b.run.Due)
		b.expect(t, 0, model.Leadership{IsOffline: true}, TurnWait)
		b.expect(t, time.Until(b.run.Due.Add(14*time.Second)), model.Leadership{IsOffline: true}, TurnWait)

		tookOver := model.Leadership{IsHere: true, Since: time.Now()}
		b.expect(t, time.Second/2, tookOver, TurnWait)
		b.expect(t, time.Minute, tookOver, TurnMiss)
	})
}

func TestADirectorThatReturnsAsMasterFirstHearsTheOther(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.network.Cut(peers[1].Addr(), true)
		b.expect(t, time.Millisecond, model.Leadership{IsOffline: true}, TurnWait)
		go b.master.ClaimRun(t.Context(), b.run.Due)

		preempted := model.Leadership{IsHere: true, Since: time.Now()}
		b.expect(t, time.Second/2, preempted, TurnWait)

		b.network.Cut(peers[1].Addr(), false)
		b.expect(t, 12*time.Second, preempted, TurnLeave)
	})
}

func TestAnUnpluggedBackupReportsNoMissedRun(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.network.Cut(peers[1].Addr(), true)
		b.master.ClaimRun(t.Context(), b.run.Due)
		b.expect(t, 90*time.Second, model.Leadership{IsOffline: true}, TurnWait)
		b.expect(t, time.Second, model.Leadership{}, TurnWait)

		b.network.Cut(peers[1].Addr(), false)
		b.expect(t, 5*time.Second, model.Leadership{Other: "lb1"}, TurnLeave)
	})
}

func TestARunThatTheMasterDoesNotClaimIsMissed(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.expect(t, 90*time.Second, b.lead, TurnMiss)
	})
}

func TestAClaimFromAWrongClockHoldsNoRunBack(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.master.ClaimRun(t.Context(), b.run.Due.AddDate(1, 0, 0))

		b.expect(t, time.Second, model.Leadership{IsHere: true, Since: time.Now()}, TurnBegin)
	})
}

func TestAMasterWithoutShareRunsTheJobAfterItsClockWasSetBack(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.group = nil

		b.expect(t, 0, model.Leadership{IsHere: true, Since: time.Now().Add(2 * time.Hour)}, TurnBegin)
	})
}

// A master that wakes up from a stall still believes that it is in charge, and has not heard of the takeover.
func TestAStalledMasterLeavesTheClaimOfTheOtherDirectorAlone(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.lead = model.Leadership{IsHere: true, Since: time.Now()}
		b.network.Cut(peers[0].Addr(), true)
		if !b.ClaimRun(t.Context(), b.run.Due) {
			t.Fatal("the backup may not begin after its takeover")
		}
		b.network.Cut(peers[0].Addr(), false)

		mayBegin := b.master.ClaimRun(t.Context(), b.run.Due)

		if turn := b.master.Decide(b.run, time.Now()); mayBegin || turn.Action != TurnLeave {
			t.Errorf("the master may begin: %v, and then decides %+v; want it to leave the run", mayBegin, turn)
		}
	})
}

func TestADirectorThatIsDeposedAsItClaimsLeavesTheRunOpen(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		results := []model.Leadership{{IsHere: true}, {Other: "lb1"}}
		b.Leadership = func() model.Leadership {
			result := results[0]
			results = results[len(results)-1:]
			return result
		}

		mayBegin := b.ClaimRun(t.Context(), b.run.Due)

		if turn := b.master.Decide(b.run, time.Now()); mayBegin || turn.Action != TurnBegin {
			t.Errorf("the backup may begin: %v, and the master decides %+v; want the master to begin", mayBegin, turn)
		}
	})
}

func TestTheResultOfAClaimedRunIsAwaited(t *testing.T) {
	withBackup(t, func(t *testing.T, b *backup) {
		b.master.ClaimRun(t.Context(), b.run.Due)

		if turn := b.Decide(b.run, time.Now()); !turn.AwaitsResult {
			t.Errorf("got %+v, want to await the result", turn)
		}
	})
}
