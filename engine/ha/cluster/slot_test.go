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

// entryOf returns the order webKey as lb2 has written it.
func entryOf(stamp, revision int64) etcd.Entry {
	value := encode(storedRecord{Value: encode(revision), By: "lb2", Stamp: stamp, Age: time.Second})
	return etcd.Entry{Key: "orders/web/a", Value: value, Revision: revision}
}

func TestWhenAnUnsentOrderYields(t *testing.T) {
	order := Record{Value: encode(1), By: "lb2", Stamp: 5}
	takingBack := Record{Value: encode(1), By: "lb2", Stamp: 5, TTL: time.Hour}
	own := Record{Value: encode(1), By: "lb1", Stamp: 5}
	for name, tt := range map[string]struct {
		slot slot
		want bool
	}{
		"to a concurrent order":          {slot{Stored: order, Unsent: &own, Origin: put, Base: 4}, true},
		"to one that it was to replace":  {slot{Stored: order, Unsent: &own, Origin: put, Base: 5}, false},
		"to one of its own director":     {slot{Stored: own, Unsent: &own, Origin: put}, false},
		"if it is forced":                {slot{Stored: order, Unsent: &own, Origin: put, isForced: true}, false},
		"to a taking back":               {slot{Stored: takingBack, Unsent: &own, Origin: put}, false},
		"to a deletion":                  {slot{Stored: Record{Stamp: 5}, Unsent: &own, Origin: put}, false},
		"an offer, to a taking back":     {slot{Stored: takingBack, Unsent: &own, Origin: offered}, true},
		"a taking back, to another":      {slot{Stored: takingBack, Unsent: &takingBack, Origin: put}, true},
		"a rewrite, to the same version": {slot{Stored: order, Unsent: &order, Origin: rewritten}, true},
		"a weight, to an older one":      {slot{Stored: order, Unsent: &Record{Stamp: 6}, Origin: putSoon}, false},
	} {
		expect(t, name, idleGroup().Orders.yields(&tt.slot), tt.want)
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
	g.Orders.read(entryOf(1, 5))
	for name, tt := range map[string]struct {
		id                        string
		sentinel, order, revision int64
		want                      continuity
	}{
		"all as known":      {"known", 4, 5, 5, intact},
		"another ID":        {"other", 4, 5, 5, replaced},
		"an older sentinel": {"known", 3, 5, 9, restored},
		"an older order":    {"known", 4, 4, 9, restored},
	} {
		all := []etcd.Entry{
			{Key: idKey, Value: []byte(tt.id)},
			{Key: g.sentinelPath(), Revision: tt.sentinel},
			entryOf(1, tt.order),
		}

		expect(t, name, g.newListing(all, tt.revision).history, tt.want)
	}
}

func TestARestoreDoesNotReviveARecordWhoseDeletionIsForgotten(t *testing.T) {
	const sentinelRevision = 5
	for revision, want := range map[int64]string{4: "", 5: "5"} {
		orders := idleGroup().Orders
		e := entryOf(7, revision)

		orders.restart(listing{entries: map[string]etcd.Entry{e.Key: e}, history: restored, sentinelRevision: sentinelRevision})
		orders.read(e)

		got, _ := orders.Get(webKey)
		expect(t, fmt.Sprint("value of revision ", revision), string(got.Value), want)
	}
}

func TestStampsRiseAlthoughAnotherClockIsAhead(t *testing.T) {
	const future = math.MaxInt64 / 2
	orders := idleGroup().Orders
	orders.read(entryOf(future, 1))

	orders.read(entryOf(noStamp, 2))
	expect(t, "stamp for a record of 0.2.0", orders.find(webKey).record().Stamp, future+1)

	orders.Put(webKey, encode(1), 0)
	expect(t, "stamp of a new record", orders.find(webKey).record().Stamp, future+2)
}

func TestALateOrRepeatedChangeIsIgnored(t *testing.T) {
	orders := idleGroup().Orders
	deletion := etcd.Entry{Key: "orders/web/a", Revision: 2}
	orders.read(deletion)

	orders.read(deletion)
	orders.read(entryOf(7, 1))

	expect(t, "changes", len(orders.changed), 1)
}

func TestARewrittenRecordKeepsItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		orders := idleGroup().Orders
		orders.read(entryOf(7, 1))
		time.Sleep(time.Minute)

		orders.read(entryOf(7, 2))

		expect(t, "age", orders.find(webKey).record().age(), time.Minute+time.Second)
	})
}

func TestADeletedRecordStaysKnownForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		orders := idleGroup().Orders
		orders.read(entryOf(1, 1))
		orders.read(etcd.Entry{Key: "orders/web/b", Revision: 2})

		time.Sleep(time.Hour - sweepInterval)
		orders.tidy()
		expect(t, "names before", fmt.Sprint(orders.Names("web")), "[a b]")

		time.Sleep(sweepInterval)
		orders.tidy()
		expect(t, "names after", fmt.Sprint(orders.Names("web")), "[a]")
	})
}

func TestATakingBackWaitsAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := idleGroup()
		g.Orders.Put(webKey, encode(1), time.Hour)
		g.listedAt = time.Now()

		time.Sleep(takeBackPause - 1)
		expect(t, "waits during the pause", g.Orders.mustWait(g.Orders.find(webKey), true), true)

		time.Sleep(time.Nanosecond)
		expect(t, "waits after it", g.Orders.mustWait(g.Orders.find(webKey), true), false)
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
		"an order":               {g.Orders, put, 0, gossip.Override},
		"a taking back":          {g.Orders, put, time.Hour, gossip.Given},
		"a computed weight":      {g.Orders, putSoon, 0, gossip.Given},
		"a stored value":         {g.Values, put, 0, gossip.Given},
		"an offered order":       {g.Orders, offered, 0, gossip.Offered},
		"a claim":                {g.Values, offered, time.Hour, gossip.Offered},
		"an offered taking back": {g.Orders, offered, time.Hour, gossip.Ended},
	} {
		got := tt.records.rankOf(&slot{Origin: tt.origin, Unsent: &Record{TTL: tt.ttl}})

		expect(t, name, got, tt.want)
	}
}

func TestAnUnsentOrderDoesNotYieldToTheVersionThatItKnew(t *testing.T) {
	orders := idleGroup().Orders
	orders.read(entryOf(7, 1))
	orders.Offer(webKey, []byte(`"ours"`), 0)

	orders.read(entryOf(7, 2))

	expect(t, "value after that version was rewritten", string(orders.find(webKey).record().Value), `"ours"`)
}

func TestTheResponseToAWriteCountsUnlessTheWatchIsAhead(t *testing.T) {
	const watched = 5
	for written, want := range map[int64]string{watched - 1: "lb2", watched + 1: "lb1"} {
		g := idleGroup()
		g.Orders.PutSoon(webKey, encode(1), 0)
		var b batch
		g.Orders.write(&b)
		g.Orders.read(entryOf(7, watched))

		g.finishBatch(&b, []bool{true}, written)

		expect(t, fmt.Sprint("author after a write at revision ", written), g.Orders.find(webKey).record().By, want)
	}
}

func TestAWrittenStampIsAboveTheOneThatItReplaces(t *testing.T) {
	s := &slot{Stored: Record{Stamp: 9}, Unsent: &Record{Value: encode(1), Stamp: 5}, isForced: true}
	var b batch

	idleGroup().Orders.writeSlot(&b, webKey, s)

	expect(t, "stamp", parseRecord(etcd.Entry{Value: b.writes[0].Value}).Stamp, 10)
}
