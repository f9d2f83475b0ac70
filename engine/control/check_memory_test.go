package control

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// A check can return a string in Result.Memory, which its next run gets in Target.Memory.
func TestAReloadKeepsWhatACheckRemembers(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		// Each run on server 1 appends a letter, so the length of the memory counts the earlier runs.
		var rememberedRuns atomic.Int32
		probe := check.Func(func(_ context.Context, target check.Target) check.Result {
			if target.Addr == ipvstest.RIP(1) {
				rememberedRuns.Store(int32(len(target.Memory)))
			}
			return check.Result{Outcome: check.Pass, Memory: target.Memory + strings.Repeat("x", target.Weight)}
		})
		mustLoad(t, e, farm(probe))
		time.Sleep(11 * time.Second)

		mustLoad(t, e, farm(probe))
		time.Sleep(11 * time.Second)

		// The check runs every two seconds, so only about five runs have followed the reload.
		if got := rememberedRuns.Load(); got < 9 || got > 12 {
			t.Errorf("the check remembers %d runs, want about 11", got)
		}
	})
}
