package control

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"sync/atomic"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestConcurrentDrainsTogetherRespectKeep(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := poolConfig(100)
		mustLoad(t, e, config)
		pool := runningPool{engine: e, handle: config.Handle, key: ipvstest.VIP(1), size: 100}

		var refused atomic.Int32
		err := pool.inTasks(func(addr netip.AddrPort) error {
			drain := model.AdminState{Kind: model.AdminDrain}
			err := pool.handle.TakeOutKeeping(t.Context(), pool.key, addr, drain, model.Reserve{Amount: 70})
			if errors.Is(err, model.ErrKeep) {
				refused.Add(1)
				return nil
			}
			return err
		})

		must(t, err)
		if got := refused.Load(); got != 20 {
			t.Errorf("%d of 50 drains were refused, want 20", got)
		}
	})
}

func TestADrainDoesNotMakeTheNextOneCountThePoolAgain(t *testing.T) {
	pool := newListedPool(t, poolKinds[0], 4)
	counted := pool.service.currentSupply()

	pool.loop.overrides.setAdminState(pool.service, poolAddr(0), operatorDrain)

	if pool.service.currentSupply() != counted {
		t.Error("the pool was counted again, want the earlier count to be corrected")
	}
}

func TestTheCachedSupplyIsRightAfterAnyChanges(t *testing.T) {
	const size, steps = 6, 2000
	pool := newListedPool(t, poolKinds[0], size)
	l, s := pool.loop, pool.service
	random := rand.New(rand.NewPCG(1, 2))
	changes := []func(serverKey){
		func(key serverKey) { l.overrides.setAdminState(s, key.addr, operatorDrain) },
		func(key serverKey) { l.overrides.resume(s, key.addr, nil, anybody) },
		func(key serverKey) { l.overrides.setWeight(s, key.addr, random.IntN(3), 0, anybody) },
		func(key serverKey) { pool.reportOne(key.addr, check.Fail) },
		func(key serverKey) { pool.reportOne(key.addr, check.Pass) },
		func(serverKey) { l.runCycle() },
	}

	for step := range steps {
		change := changes[random.IntN(len(changes))]
		change(serverKey{s.key(), poolAddr(random.IntN(size))})

		if got, want := s.currentSupply(), s.countSupply(); !reflect.DeepEqual(got, want) {
			t.Fatalf("step %d: got the supply %+v, want %+v", step, got, want)
		}
	}
}
