package cluster_test

import (
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

// countDeliveries counts how often a director is notified of orders. Each time costs it a pass over its pool.
func (d *director) countDeliveries() *atomic.Int64 {
	var count atomic.Int64
	d.Orders.OnChange(func([]cluster.Key) { count.Add(1) })
	return &count
}

func TestRecordsReachTheOtherDirectorsInOrder(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		deliveries := lb2.countDeliveries()

		for n := range 2 {
			put(lb1.Orders, n, "7")
			c.expect("result of Sync", lb1.Orders.Sync(c.Context()), true)
			propagate()
		}

		c.expect("value", valueOf(lb2.Orders, 0), "7")
		c.expect("names", lb2.Orders.Names("web"), "[0 1]")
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
		put(lb1.Orders, 0, "1")
		propagate()
		lb2.stop()

		lb1.Orders.Put(keyOf(0), nil, 0)
		propagate()
		lb2 = c.join(2)

		c.expect("order", valueOf(lb2.Orders, 0), "")
		c.expectLogged(lb2, "etcd was restored", 0)
	})
}

func TestAnOrderPrevailsOverAConcurrentTakingBack(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.cut(lb1)

		put(lb1.Orders, 0, `"drain"`)
		propagate()
		lb2.Orders.Put(keyOf(0), []byte(`"resume"`), time.Hour)
		propagate()
		c.reconnect(lb1)

		c.expect("order on lb2", valueOf(lb2.Orders, 0), `"drain"`)
	})
}

func TestAnOrderGivenWithoutEtcdYieldsToAnother(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.cut(lb1)

		put(lb2.Orders, 0, "2")
		propagate()
		put(lb1.Orders, 0, "1")
		c.reconnect(lb1)

		c.expect("order on lb1", valueOf(lb1.Orders, 0), "2")
		c.expectLogged(lb1, "order given without etcd is dropped", 1)
	})
}

func TestARecordWithATTLSettlesAndThenExpires(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Orders.Put(keyOf(0), []byte("1"), 12*time.Second)
		put(lb1.Orders, 1, "1")

		time.Sleep(8 * time.Second)
		c.expect("settled after 8 s", lb2.Orders.IsSettled(keyOf(0)), false)

		time.Sleep(3 * time.Second)
		c.expect("settled after 11 s", lb2.Orders.IsSettled(keyOf(0)), true)
		c.expect("settled without a TTL", lb2.Orders.IsSettled(keyOf(1)), false)

		time.Sleep(4 * time.Second)
		c.expect("value after 15 s", valueOf(lb2.Orders, 0), "")
		c.expect("value without a TTL", valueOf(lb2.Orders, 1), "1")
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
		put(lb1.Orders, 0, "1")
		lb1.Orders.SetInUse(keyOf(0), true)
		propagate()
		c.expect("its own version", lb1.Orders.SetInUse(keyOf(0), true), true)

		lb2.Orders.Offer(keyOf(0), []byte("2"), 0)
		propagate()

		c.expect("the other's version", lb1.Orders.SetInUse(keyOf(0), true), false)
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
		put(c.join(1).Orders, 0, "1")
		propagate()

		c.etcd.Empty()
		time.Sleep(lease)

		c.expect("order on a new director", valueOf(c.join(2).Orders, 0), "1")
	})
}

func TestARestoredEtcdGetsTheLaterChangesAgain(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		const kept, changed, deleted, created = 0, 1, 2, 3
		lb1 := c.join(1)
		for _, n := range []int{kept, changed, deleted} {
			put(lb1.Orders, n, "1")
		}
		propagate()
		restore := c.etcd.Snapshot()
		put(lb1.Orders, changed, "2")
		put(lb1.Orders, created, "2")
		lb1.Orders.Put(keyOf(deleted), nil, 0)
		propagate()

		restore()
		time.Sleep(lease)

		lb2 := c.join(2)
		c.expect("kept order", valueOf(lb2.Orders, kept), "1")
		c.expect("changed order", valueOf(lb2.Orders, changed), "2")
		c.expect("deleted order", valueOf(lb2.Orders, deleted), "")
		c.expect("created order", valueOf(lb2.Orders, created), "2")
		c.expectLogged(lb1, "etcd was restored", 1)
	})
}

func TestARenamedDirectorDoesNotTakeEtcdForRestored(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		put(lb1.Orders, 0, "1")
		propagate()
		lb2.stop()
		lb1.Orders.Put(keyOf(0), nil, 0)
		propagate()

		c.adjust = func(o *cluster.Options) { o.Name = "renamed" }
		renamed := c.join(2)

		c.expect("deleted order", valueOf(lb1.Orders, 0), "")
		c.expectLogged(renamed, "etcd was restored", 0)
	})
}

func TestOnlyComputedWeightsWaitForTheBudget(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.Orders.PutSoon(keyOf(0), largeValue, 0)
		propagate()

		lb1.Orders.PutSoon(keyOf(1), []byte("1"), 0)
		put(lb1.Orders, 2, "1")

		c.expect("result of Sync", lb1.Orders.Sync(c.Context()), true)
		propagate()
		c.expect("the weight has arrived", has(lb2.Orders, 1), false)
		c.expect("the command has arrived", has(lb2.Orders, 2), true)
	})
}
