//go:build !mutate

package cluster_test

import (
	"testing"
	"time"
)

// weightCount is how many weights the tests change together. They take several times the burst of the budget.
const weightCount = 1000

// setWeights sets all weights, as a policy does.
func (d *director) setWeights(weight string) {
	for n := range weightCount {
		d.Overrides.PutSoon(keyOf(n), []byte(weight), 0)
	}
}

func (d *director) serversWithWeight(weight string) (count int) {
	for n := range weightCount {
		if valueOf(d.Overrides, n) == weight {
			count++
		}
	}
	return count
}

func TestComputedWeightsReachAPeerInFewBatchesWithinHalfAMinute(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		// The second change has to wait for the budget that the first has used.
		for _, weight := range []string{"30", "40"} {
			deliveries := lb2.countDeliveries()
			lb1.setWeights(weight)
			time.Sleep(32 * time.Second)

			c.expect("servers with weight "+weight, lb2.serversWithWeight(weight), weightCount)
			c.expectAtMost("batches for weight "+weight, int(deliveries.Load()), 10)
		}
	})
}

func TestComputedWeightsReachEtcdInFullBatchesWithinTheirBudget(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		deliveries := lb2.countDeliveries()

		lb1.setWeights("30")
		time.Sleep(time.Minute)
		c.expectAtMost("weights after a minute", lb2.serversWithWeight("30"), weightCount*3/4)

		time.Sleep(3 * time.Minute)
		c.expect("weights in the end", lb2.serversWithWeight("30"), weightCount)
		c.expectAtMost("batches", int(deliveries.Load()), 15)
	})
}

func TestAWaitingWeightYieldsOnlyToALaterOne(t *testing.T) {
	withEither(t, func(c *testCluster) {
		const setEarlier, setLater, other = 0, 1, 2
		lb1, lb2 := c.joinTwo()
		c.cut(lb2)
		lb2.Overrides.PutSoon(keyOf(setEarlier), []byte("2"), 0)
		lb1.Overrides.PutSoon(keyOf(other), largeValue, 0)
		propagate()

		// The budget of lb1 is used up, so these wait until after the reconnection.
		lb1.Overrides.PutSoon(keyOf(setEarlier), []byte("1"), 0)
		lb1.Overrides.PutSoon(keyOf(setLater), []byte("1"), 0)
		propagate()
		lb2.Overrides.PutSoon(keyOf(setLater), []byte("2"), 0)
		c.reconnect(lb2)
		time.Sleep(5 * time.Minute)

		for _, d := range []*director{lb1, lb2} {
			c.expect("weight that lb2 has set earlier, on "+d.Name, valueOf(d.Overrides, setEarlier), "1")
			c.expect("weight that lb2 has set later, on "+d.Name, valueOf(d.Overrides, setLater), "2")
		}
	})
}
