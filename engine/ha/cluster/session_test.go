package cluster_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
)

// losesWatches is a store whose watches fail, while all other calls succeed.
type losesWatches struct{ cluster.Store }

func (losesWatches) Watch(ctx context.Context, _ int64, _ func([]etcd.Entry) error) error {
	select {
	case <-time.After(4 * time.Second):
	case <-ctx.Done():
	}
	return errors.New("changes no longer arrive")
}

func TestReconnectionsAreLoggedOnceAMinute(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		c.adjust = func(o *cluster.Options) {
			dial := o.Dial
			o.Dial = func(ctx context.Context, connection cluster.Connection) (cluster.Store, error) {
				store, err := dial(ctx, connection)
				return losesWatches{store}, err
			}
		}
		lb1 := c.start(1)

		time.Sleep(90 * time.Second)

		c.expectLogged(lb1, `msg="connection to etcd failed; reconnecting" err="changes no longer arrive"`, 2)
	})
}

func TestADirectorIsAloneBeforeTheOthersGiveItUp(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		c.etcd.Cut("lb1", true)
		time.Sleep(3 * time.Second)
		c.expect("alone after 3 s", lb1.IsAlone(), false)

		time.Sleep(time.Second)
		c.expect("alone after 4 s", lb1.IsAlone(), true)
		c.expect("directors of lb2 after 4 s", len(lb2.Status().Directors), 2)

		time.Sleep(3 * lease)
		c.expectProblems(lb1, "checks and decides alone: etcd did not respond")
		c.expectLogged(lb1, "etcd cannot be used", 1)
		c.expectLogged(lb2, "director left", 1)

		c.reconnect(lb1)
		c.expectProblems(lb1)
	})
}

func TestNothingIsWrittenWhileNothingChanges(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, _ := c.joinTwo()
		put(lb1.Overrides, 0, "1")
		time.Sleep(lease)
		before := lb1.Status().Writes

		lb1.Declare(c.Context(), new(c.spec))
		time.Sleep(3 * lease)

		c.expect("writes", lb1.Status().Writes, before)
	})
}

func TestDeclaringNothingLeavesTheGroup(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("declared before", lb1.IsDeclared(), true)

		lb1.Declare(c.Context(), nil)
		propagate()

		c.expect("declared", lb1.IsDeclared(), false)
		c.expect("status", lb1.Status(), nil)
		c.expect("directors of lb2", len(lb2.Status().Directors), 1)
	})
}

func TestAttemptsToReachEtcdSlowDown(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		var attempts atomic.Int64
		c.adjust = func(o *cluster.Options) {
			o.Dial = func(context.Context, cluster.Connection) (cluster.Store, error) {
				attempts.Add(1)
				return nil, errors.New("connection refused")
			}
		}

		c.start(1)
		time.Sleep(10 * time.Second)

		c.expectAtMost("attempts", int(attempts.Load()), 10)
	})
}
