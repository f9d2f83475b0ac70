package stdlib

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSlotOfAnEndedTaskIsHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var queues slotQueues
		key := slotKey{"server", 1}
		take := func(task context.Context, want time.Duration) (freeNow func()) {
			t.Helper()
			began := time.Now()
			free, err := queues.take(task, key, time.Hour)
			if waited := time.Since(began); err != nil || waited != want {
				t.Fatalf("waited %v (%v), want %v", waited, err, want)
			}
			return freeAfterTask(task, time.Minute, free)
		}

		task, end := context.WithCancel(t.Context())
		take(task, 0)
		_, err := queues.take(t.Context(), key, time.Second)
		if want := "all 1 slots for server were in use for 1s"; err == nil || err.Error() != want {
			t.Fatalf("got %v, want %s", err, want)
		}
		end()
		free := take(t.Context(), time.Minute-time.Second)
		free()
		free()
		take(t.Context(), 0)()
		if len(queues.all) > 0 {
			t.Errorf("unused queues remain: %v", queues.all)
		}
	})
}
