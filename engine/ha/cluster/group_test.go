package cluster

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
)

func TestTheTimesOfASessionFollowFromItsLease(t *testing.T) {
	s := session{Connection: Connection{Lease: 10 * time.Second}}

	expect(t, "safe time", s.safeLease(), 8*time.Second)
	expect(t, "timeout", s.timeout(), 4*time.Second)
	expect(t, "interval of renewals", s.renewalInterval(), time.Second)
}

func TestWhatANewDeclarationForgets(t *testing.T) {
	for name, tt := range map[string]struct {
		next                     *Spec
		wantKnown, wantDeletions int
	}{
		"another user":   {&Spec{Connection: Connection{User: "other"}}, 1, 1},
		"another prefix": {&Spec{Connection: Connection{Prefix: "other/"}}, 0, 1},
		"no sharing":     {nil, 0, 0},
	} {
		g := idleGroup()
		g.setSpec(&Spec{})
		g.readSentinel("lb2", etcd.Entry{Value: encode(true), Revision: 1})
		g.Overrides.read(etcd.Entry{Key: "orders/web/a", Revision: 2})

		g.setSpec(tt.next)

		expect(t, "departed directors after "+name, len(g.knownDirectors), tt.wantKnown)
		expect(t, "deleted overrides after "+name, len(g.Overrides.Names("web")), tt.wantDeletions)
	}
}

func TestADepartureIsRecentForTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for age, want := range map[time.Duration]bool{10*time.Minute - 1: true, 10 * time.Minute: false} {
			s := knownDirector{leftAt: time.Now().Add(-age)}

			expect(t, fmt.Sprint("recent after ", age), s.hasLeftRecently(), want)
		}
	})
}

func TestOnlyTheDeletionOfTheIDOrTheOwnKeyEndsAMembership(t *testing.T) {
	g := idleGroup()
	g.joined = 1
	for key, want := range map[string]bool{idKey: true, "directors/lb1": true, "directors/lb2": false} {
		expect(t, key, g.endsMembership(etcd.Entry{Key: key}), want)
	}
}

func TestAMemberMustFindItsOwnKeyInAListing(t *testing.T) {
	const ownLease, otherLease = 1, 2
	for name, listed := range map[string]etcd.Entry{
		"its name on another lease": {Key: "directors/lb1", Lease: otherLease},
		"another key on its lease":  {Key: "leaders/backup", Lease: ownLease},
	} {
		g := idleGroup()
		g.presence = presence{joined: 1, lease: ownLease}

		expect(t, name, g.replaceCopy([]etcd.Entry{listed}, 1), errRemoved)
	}
}

func TestOnlyACommandOfAConnectedDirectorIsForced(t *testing.T) {
	for name, tt := range map[string]struct {
		leaseLeft time.Duration
		origin    origin
		want      bool
	}{
		"a command":              {time.Hour, put, true},
		"an offer":               {time.Hour, offered, false},
		"a command without etcd": {-time.Hour, put, false},
	} {
		g := idleGroup()
		g.spec = &Spec{}
		g.leasedUntil = time.Now().Add(tt.leaseLeft)
		g.Overrides.set(webKey, encode(1), 0, tt.origin)
		var b batch

		g.Overrides.write(&b)

		expect(t, name+" is written without a condition", b.writes[0].If == nil, tt.want)
	}
}

func TestOnlyACreationOrDeletionMakesTheSentinelUrgent(t *testing.T) {
	g := idleGroup()
	for _, step := range []struct {
		name  string
		entry etcd.Entry
		want  bool
	}{
		{"a creation", entryOf(1, 1), true},
		{"a change", entryOf(2, 2), false},
		{"a deletion", etcd.Entry{Key: "orders/web/a", Revision: 3}, true},
	} {
		g.restoreSentinel = restoreSentinel{}

		g.Overrides.read(step.entry)

		expect(t, "urgent after "+step.name, g.restoreSentinel.isUrgent, step.want)
	}
}

func TestTheSizeOfStoredValuesIncludesTheirOverhead(t *testing.T) {
	const size = len("a") + len("123") + recordOverhead
	values := idleGroup().Values

	values.replace(webKey, Record{Value: encode(123)}, gossip.Version{})

	expect(t, "they exceed their size", values.exceed(size), false)
	expect(t, "they exceed a byte less", values.exceed(size-1), true)
}

func TestADirectorIsHeardOnceItHasSeenThisOneJoin(t *testing.T) {
	g := idleGroup()
	g.joined = 5
	g.directors = map[string]director{"revived": {Greets: 4}, "running": {Greets: 5}}
	for name, want := range map[string]bool{"lb1": true, "revived": false, "running": true} {
		expect(t, name, g.isHeard(name), want)
	}
}

func TestVotesAreCountedAgainWhenADoubtBegins(t *testing.T) {
	g := idleGroup()
	g.silence = *silenceOf(1, Silent)

	g.updateAbstention()

	expect(t, "the votes are uncounted", g.buckets[0].isUncounted, true)
}

// A process that was suspended still has its terms when it resumes, until its timers have run.
func TestOnlyAJoinedDirectorWithALeaseIsAMemberAndLeads(t *testing.T) {
	for name, tt := range map[string]struct {
		presence presence
		want     bool
	}{
		"joined, with a lease":  {presence{joined: 1, leasedUntil: time.Now().Add(time.Hour)}, true},
		"its lease has run out": {presence{joined: 1, leasedUntil: time.Now()}, false},
		"not joined yet":        {presence{leasedUntil: time.Now().Add(time.Hour)}, false},
	} {
		g := idleGroup()
		g.spec = &Spec{}
		g.presence = tt.presence

		expect(t, name+": is a member", g.isMember(), tt.want)
		expect(t, name+": leads", g.termOf(&job{term: &Term{}}) != nil, tt.want)
	}
}

// A group that waited for its other goroutine during a panic would freeze, and the panic would never be printed.
func TestAPanicLeavesAGroupAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := idleGroup()
		g.Dial = func(context.Context, Connection) (Store, error) { panic("a bug") }
		g.setSpec(&Spec{Connection: Connection{Lease: time.Minute}})
		defer func() {
			if got := recover(); got != "a bug" {
				t.Errorf("got the panic %v, want that of Dial", got)
			}
		}()

		g.Run(t.Context())
	})
}
