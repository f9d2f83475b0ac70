package override

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestAVirtualServerHasItsCommandsAndItsDecisionOnlyIfItReturnsInTime(t *testing.T) {
	for away, want := range map[time.Duration]string{ReturnTime - time.Second: oneOfEach, ReturnTime: ""} {
		withPair(t, func(a, _ *director) {
			a.putOneOfEach()
			a.store.Close(a.service, &model.SavedService{Decision: &model.DecisionRecord{}})
			time.Sleep(away)

			remains := a.start(nil)

			expectCommands(want, a)
			if hasDecision := remains.Decision != nil; hasDecision != (want != "") {
				a.Errorf("after %v, the decision is %v", away, remains.Decision)
			}
		})
	}
}

func TestCommandsArriveAlthoughTheirDirectorHasRemovedTheVirtualServer(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.putOneOfEach()
		a.store.Close(a.service, nil)
		time.Sleep(ReturnTime)
		a.store.GC(time.Now())

		expectCommands(oneOfEach, b)
	})
}

func TestNothingRemainsOfAVirtualServerInTheEnd(t *testing.T) {
	for _, shares := range []bool{true, false} {
		withPair(t, func(a, _ *director) {
			a.putOneOfEach()
			a.store.Close(a.service, nil)
			if !shares {
				a.store.Share(nil)
			}
			time.Sleep(ReturnTime)
			a.store.GC(time.Now())
			clear(a.records)
			a.store.GC(time.Now())

			if left := len(a.store.services) + len(a.store.tombstones) + len(a.disk); left > 0 {
				a.Errorf("with share %v, %d entries are left", shares, left)
			}
		})
	}
}
