package passive

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/clock/pausable"
)

func TestARunIsNotLateForWaitingForItsPolicy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const patience = time.Second
		r := &run{probe: &probe{}, began: time.Now(), clock: new(pausable.Clock)}

		r.clock.Pause()
		time.Sleep(time.Minute)
		if r.isLate(patience, time.Now()) {
			t.Error("the run is late although it has only waited for its policy")
		}

		r.clock.Resume()
		time.Sleep(patience)
		if !r.isLate(patience, time.Now()) {
			t.Error("the run is not late although the server has used up its time")
		}
	})
}
