package cluster

import (
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
)

// forgetful is a saver that saves nothing.
type forgetful struct{}

func (forgetful) Save(string, any)          {}
func (forgetful) Recall() map[string][]byte { return nil }

// idleGroup returns the director lb1, which does not run.
func idleGroup() *Group { return New(Options{Name: "lb1", Saver: forgetful{}}) }

var webKey = Key{Topic: "web", Name: "a"}

// entryOf returns the override webKey as lb2 has written it.
func entryOf(stamp, revision int64) etcd.Entry {
	value := encode(storedRecord{Value: encode(revision), By: "lb2", Stamp: stamp, Age: time.Second})
	return etcd.Entry{Key: "orders/web/a", Value: value, Revision: revision}
}

func TestWhenAnUnsentOverrideYields(t *testing.T) {
	override := Record{Value: encode(1), By: "lb2", Stamp: 5}
	takingBack := Record{Value: encode(1), By: "lb2", Stamp: 5, TTL: time.Hour}
	own := Record{Value: encode(1), By: "lb1", Stamp: 5}
	for name, tt := range map[string]struct {
		slot slot
		want bool
	}{
		"to a concurrent override":       {slot{Stored: override, Unsent: &own, Origin: put, Base: 4}, true},
		"to one that it was to replace":  {slot{Stored: override, Unsent: &own, Origin: put, Base: 5}, false},
		"to one of its own director":     {slot{Stored: own, Unsent: &own, Origin: put}, false},
		"if it is forced":                {slot{Stored: override, Unsent: &own, Origin: put, isForced: true}, false},
		"to a taking back":               {slot{Stored: takingBack, Unsent: &own, Origin: put}, false},
		"to a deletion":                  {slot{Stored: Record{Stamp: 5}, Unsent: &own, Origin: put}, false},
		"an offer, to a taking back":     {slot{Stored: takingBack, Unsent: &own, Origin: offered}, true},
		"a taking back, to another":      {slot{Stored: takingBack, Unsent: &takingBack, Origin: put}, true},
		"a rewrite, to the same version": {slot{Stored: override, Unsent: &override, Origin: rewritten}, true},
		"a weight, to an older one":      {slot{Stored: override, Unsent: &Record{Stamp: 6}, Origin: putSoon}, false},
	} {
		expect(t, name, idleGroup().Overrides.yields(&tt.slot), tt.want)
	}
}

func TestWhenASlotIsNewerThanAListedKey(t *testing.T) {
	stored := &slot{Stored: Record{Stamp: 5}, Revision: 9}
	deleted := &slot{Stored: Record{Stamp: 5}, Deleted: 9}
	for name, tt := range map[string]struct {
		slot    *slot
		listed  etcd.Entry
		history continuity
		want    bool
	}{
		"a lower stamp":               {stored, entryOf(4, 10), intact, true},
		"the same stamp":              {stored, entryOf(5, 1), restored, false},
		"created after a deletion":    {deleted, entryOf(4, 10), intact, false},
		"restored after a deletion":   {deleted, entryOf(4, 10), restored, true},
		"no stamp, a lower revision":  {stored, entryOf(noStamp, 8), restored, true},
		"no stamp, the same revision": {stored, entryOf(noStamp, 9), restored, false},
		"no stamp, another etcd":      {stored, entryOf(noStamp, 8), replaced, false},
	} {
		expect(t, name, tt.slot.isNewerThan(tt.listed, tt.history), tt.want)
	}
}

func TestTheHistoryOfAListing(t *testing.T) {
	g := idleGroup()
	g.id = "known"
	g.restoreSentinel.revision = 4
	g.Overrides.read(entryOf(1, 5))
	for name, tt := range map[string]struct {
		id                           string
		sentinel, override, revision int64
		want                         continuity
	}{
		"all as known":      {"known", 4, 5, 5, intact},
		"another ID":        {"other", 4, 5, 5, replaced},
		"no sentinel":       {"known", 0, 5, 9, intact},
		"an older sentinel": {"known", 3, 5, 9, restored},
		"an older override": {"known", 4, 4, 9, restored},
	} {
		all := []etcd.Entry{
			{Key: idKey, Value: []byte(tt.id)},
			{Key: g.sentinelPath(), Revision: tt.sentinel},
			entryOf(1, tt.override),
		}

		expect(t, name, g.newListing(all, tt.revision).history, tt.want)
	}
}

func TestARestoreDoesNotReviveARecordWhoseDeletionIsForgotten(t *testing.T) {
	const sentinelRevision = 5
	for revision, want := range map[int64]string{4: "", 5: "5"} {
		overrides := idleGroup().Overrides
		e := entryOf(7, revision)

		overrides.restart(listing{entries: map[string]etcd.Entry{e.Key: e}, history: restored, sentinelRevision: sentinelRevision})
		overrides.read(e)

		got, _ := overrides.Get(webKey)
		expect(t, fmt.Sprint("value of revision ", revision), string(got.Value), want)
	}
}

func TestStampsRiseAlthoughAnotherClockIsAhead(t *testing.T) {
	const future = math.MaxInt64 / 2
	overrides := idleGroup().Overrides
	overrides.read(entryOf(future, 1))

	overrides.read(entryOf(noStamp, 2))
	expect(t, "stamp for a record of 0.2.0", overrides.find(webKey).record().Stamp, future+1)

	overrides.Put(webKey, encode(1), 0)
	expect(t, "stamp of a new record", overrides.find(webKey).record().Stamp, future+2)
}

func TestALateOrRepeatedChangeIsIgnored(t *testing.T) {
	overrides := idleGroup().Overrides
	deletion := etcd.Entry{Key: "orders/web/a", Revision: 2}
	overrides.read(deletion)

	overrides.read(deletion)
	overrides.read(entryOf(7, 1))

	expect(t, "changes", len(overrides.changed), 1)
}

func TestARewrittenRecordKeepsItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		overrides := idleGroup().Overrides
		overrides.read(entryOf(7, 1))
		time.Sleep(time.Minute)

		overrides.read(entryOf(7, 2))

		expect(t, "age", overrides.find(webKey).record().age(), time.Minute+time.Second)
	})
}

func TestADeletedRecordStaysKnownForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		overrides := idleGroup().Overrides
		overrides.read(entryOf(1, 1))
		overrides.read(etcd.Entry{Key: "orders/web/b", Revision: 2})

		time.Sleep(time.Hour - sweepInterval)
		overrides.tidy()
		expect(t, "names before", fmt.Sprint(overrides.Names("web")), "[a b]")

		time.Sleep(sweepInterval)
		overrides.tidy()
		expect(t, "names after", fmt.Sprint(overrides.Names("web")), "[a]")
	})
}

func TestATakingBackWaitsAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := idleGroup()
		g.Overrides.Put(webKey, encode(1), time.Hour)
		g.listedAt = time.Now()

		time.Sleep(takeBackPause - 1)
		expect(t, "waits during the pause", g.Overrides.mustWait(g.Overrides.find(webKey), true), true)

		time.Sleep(time.Nanosecond)
		expect(t, "waits after it", g.Overrides.mustWait(g.Overrides.find(webKey), true), false)
	})
}

func TestRanksAmongPeers(t *testing.T) {
	g := idleGroup()
	for name, tt := range map[string]struct {
		records *Records
		origin  origin
		ttl     time.Duration
		want    gossip.Rank
	}{
		"an override":            {g.Overrides, put, 0, gossip.Override},
		"a taking back":          {g.Overrides, put, time.Hour, gossip.Given},
		"a computed weight":      {g.Overrides, putSoon, 0, gossip.Given},
		"a stored value":         {g.Values, put, 0, gossip.Given},
		"an offered override":    {g.Overrides, offered, 0, gossip.Offered},
		"a claim":                {g.Values, offered, time.Hour, gossip.Offered},
		"an offered taking back": {g.Overrides, offered, time.Hour, gossip.Ended},
	} {
		got := tt.records.rankOf(&slot{Origin: tt.origin, Unsent: &Record{TTL: tt.ttl}})

		expect(t, name, got, tt.want)
	}
}

func TestAnUnsentOverrideDoesNotYieldToTheVersionThatItKnew(t *testing.T) {
	overrides := idleGroup().Overrides
	overrides.read(entryOf(7, 1))
	overrides.Offer(webKey, []byte(`"ours"`), 0)

	overrides.read(entryOf(7, 2))

	expect(t, "value after that version was rewritten", string(overrides.find(webKey).record().Value), `"ours"`)
}

func TestTheResponseToAWriteCountsUnlessTheWatchIsAhead(t *testing.T) {
	const watched = 5
	for written, want := range map[int64]string{watched - 1: "lb2", watched + 1: "lb1"} {
		g := idleGroup()
		g.Overrides.PutSoon(webKey, encode(1), 0)
		var b batch
		g.Overrides.write(&b)
		g.Overrides.read(entryOf(7, watched))

		g.finishBatch(&b, []bool{true}, written)

		expect(t, fmt.Sprint("author after a write at revision ", written), g.Overrides.find(webKey).record().By, want)
	}
}

func TestAWrittenStampIsAboveTheOneThatItReplaces(t *testing.T) {
	s := &slot{Stored: Record{Stamp: 9}, Unsent: &Record{Value: encode(1), Stamp: 5}, isForced: true}
	var b batch

	idleGroup().Overrides.writeSlot(&b, webKey, s)

	expect(t, "stamp", parseRecord(etcd.Entry{Value: b.writes[0].Value}).Stamp, 10)
}
