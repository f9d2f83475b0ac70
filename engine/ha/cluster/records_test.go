package cluster_test

import (
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

// countDeliveries counts how often a director is notified of overrides. Each time costs it a pass over its pool.
func (d *director) countDeliveries() *atomic.Int64 {
	var count atomic.Int64
	d.Overrides.OnChange(func([]cluster.Key) { count.Add(1) })
	return &count
}

func TestRecordsReachTheOtherDirectorsInOrder(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		deliveries := lb2.countDeliveries()

		for n := range 2 {
			put(lb1.Overrides, n, "7")
			c.expect("result of Sync", lb1.Overrides.Sync(c.Context()), true)
			propagate()
		}

		c.expect("value", valueOf(lb2.Overrides, 0), "7")
		c.expect("names", lb2.Overrides.Names("web"), "[0 1]")
		c.expect("notifications", deliveries.Load(), 2)
	})
}

func TestAnUnsentRecordSurvivesARestart(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.cut(lb1)
		put(lb1.Values, 0, "1")
		c.expect("result of Sync", lb1.Values.Sync(c.Context()), false)

		lb1.stop()
		c.reconnect(c.start(1))

		c.expect("value on lb2", valueOf(lb2.Values, 0), "1")
	})
}

func TestADeletionReachesADirectorThatWasAway(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		propagate()
		lb2.stop()

		lb1.Overrides.Put(keyOf(0), nil, 0)
		propagate()
		lb2 = c.join(2)

		c.expect("override", valueOf(lb2.Overrides, 0), "")
		c.expectLogged(lb2, "etcd was restored", 0)
	})
}

func TestAnOverridePrevailsOverAConcurrentTakingBack(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.cut(lb1)

		put(lb1.Overrides, 0, `"drain"`)
		propagate()
		lb2.Overrides.Put(keyOf(0), []byte(`"resume"`), time.Hour)
		propagate()
		c.reconnect(lb1)

		c.expect("override on lb2", valueOf(lb2.Overrides, 0), `"drain"`)
	})
}

func TestAnOverrideGivenWithoutEtcdYieldsToAnother(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.cut(lb1)

		put(lb2.Overrides, 0, "2")
		propagate()
		put(lb1.Overrides, 0, "1")
		c.reconnect(lb1)

		c.expect("override on lb1", valueOf(lb1.Overrides, 0), "2")
		c.expectLogged(lb1, "order given without etcd is dropped", 1)
	})
}

func TestARecordWithATTLSettlesAndThenExpires(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Overrides.Put(keyOf(0), []byte("1"), 12*time.Second)
		put(lb1.Overrides, 1, "1")

		time.Sleep(8 * time.Second)
		c.expect("settled after 8 s", lb2.Overrides.IsSettled(keyOf(0)), false)

		time.Sleep(3 * time.Second)
		c.expect("settled after 11 s", lb2.Overrides.IsSettled(keyOf(0)), true)
		c.expect("settled without a TTL", lb2.Overrides.IsSettled(keyOf(1)), false)

		time.Sleep(4 * time.Second)
		c.expect("value after 15 s", valueOf(lb2.Overrides, 0), "")
		c.expect("value without a TTL", valueOf(lb2.Overrides, 1), "1")
	})
}

func TestAWaitingValueOutlastsTheExpiryOfTheOldOne(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Values.Put(keyOf(0), []byte("1"), time.Minute)
		propagate()
		c.cut(lb1)

		put(lb1.Values, 0, "2")
		time.Sleep(time.Minute)
		c.reconnect(lb1)

		c.expect("value on lb1", valueOf(lb1.Values, 0), "2")
		c.expect("value on lb2", valueOf(lb2.Values, 0), "2")
	})
}

func TestAValueSetWithoutEtcdYieldsToADeletion(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Values.Put(keyOf(0), []byte("1"), time.Hour)
		propagate()
		c.cut(lb1)

		put(lb1.Values, 0, "2")
		lb2.Values.Put(keyOf(0), nil, 0)
		c.reconnect(lb1)

		c.expect("value on lb1", valueOf(lb1.Values, 0), "")
	})
}

func TestAVersionOfAnotherDirectorIsNotInUse(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		lb1.Overrides.SetInUse(keyOf(0), true)
		propagate()
		c.expect("its own version", lb1.Overrides.SetInUse(keyOf(0), true), true)

		lb2.Overrides.Offer(keyOf(0), []byte("2"), 0)
		propagate()

		c.expect("the other's version", lb1.Overrides.SetInUse(keyOf(0), true), false)
	})
}

func TestOnlyTheFirstClaimSucceeds(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		c.expect("first claim", lb1.Values.Claim(c.Context(), keyOf(0), time.Minute), true)
		c.expect("second claim", lb2.Values.Claim(c.Context(), keyOf(0), time.Minute), false)
	})
}

func TestAnEmptiedEtcdGetsTheRecordsAgain(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		put(c.join(1).Overrides, 0, "1")
		propagate()

		c.etcd.Empty()
		time.Sleep(lease)

		c.expect("override on a new director", valueOf(c.join(2).Overrides, 0), "1")
	})
}

func TestARestoredEtcdGetsTheLaterChangesAgain(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		const kept, changed, deleted, created = 0, 1, 2, 3
		lb1 := c.join(1)
		for _, n := range []int{kept, changed, deleted} {
			put(lb1.Overrides, n, "1")
		}
		propagate()
		restore := c.etcd.Snapshot()
		put(lb1.Overrides, changed, "2")
		put(lb1.Overrides, created, "2")
		lb1.Overrides.Put(keyOf(deleted), nil, 0)
		propagate()

		restore()
		time.Sleep(lease)

		lb2 := c.join(2)
		c.expect("kept override", valueOf(lb2.Overrides, kept), "1")
		c.expect("changed override", valueOf(lb2.Overrides, changed), "2")
		c.expect("deleted override", valueOf(lb2.Overrides, deleted), "")
		c.expect("created override", valueOf(lb2.Overrides, created), "2")
		c.expectLogged(lb1, "etcd was restored", 1)
	})
}

func TestARenamedDirectorDoesNotTakeEtcdForRestored(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		propagate()
		lb2.stop()
		lb1.Overrides.Put(keyOf(0), nil, 0)
		propagate()

		c.adjust = func(o *cluster.Options) { o.Name = "renamed" }
		renamed := c.join(2)

		c.expect("deleted override", valueOf(lb1.Overrides, 0), "")
		c.expectLogged(renamed, "etcd was restored", 0)
	})
}

func TestOnlyComputedWeightsWaitForTheBudget(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Overrides.PutSoon(keyOf(0), largeValue, 0)
		propagate()

		lb1.Overrides.PutSoon(keyOf(1), []byte("1"), 0)
		put(lb1.Overrides, 2, "1")

		c.expect("result of Sync", lb1.Overrides.Sync(c.Context()), true)
		propagate()
		c.expect("the weight has arrived", has(lb2.Overrides, 1), false)
		c.expect("the command has arrived", has(lb2.Overrides, 2), true)
	})
}
