package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// withFullQueue runs a test in virtual time, with a queue whose only slot is taken. The test must free that slot.
func withFullQueue(t *testing.T, test func(*testing.T, *ProcessQueue)) {
	synctest.Test(t, func(t *testing.T) {
		slots := &Slots{Most: 1}
		q := NewProcessQueue(slots)
		err := q.Take(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}

		test(t, q)

		if slots.Taken() != 0 {
			t.Errorf("%d slots are still taken, want none", slots.Taken())
		}
	})
}

func TestSlotsAreGivenInTheOrderOfTheRequests(t *testing.T) {
	withFullQueue(t, func(t *testing.T, q *ProcessQueue) {
		const requests = 10
		granted := make(chan int)
		for number := range requests {
			go func() {
				err := q.Take(t.Context(), time.Minute)
				if err != nil {
					t.Error(err)
				}
				granted <- number
			}()
			synctest.Wait()
		}

		for want := range requests {
			q.Free()
			got := <-granted
			if got != want {
				t.Errorf("request %d got the slot, want request %d", got, want)
			}
		}
		q.Free()
	})
}

func TestARequestThatGivesUpTakesNoSlot(t *testing.T) {
	for name, tt := range map[string]struct{ maxWait, cancelAfter, want time.Duration }{
		"it may not wait": {maxWait: 0, cancelAfter: time.Hour, want: 0},
		"its time is up":  {maxWait: time.Minute, cancelAfter: time.Hour, want: time.Minute},
		"it is cancelled": {maxWait: time.Minute, cancelAfter: time.Second, want: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withFullQueue(t, func(t *testing.T, q *ProcessQueue) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.cancelAfter)
				defer cancel()
				start := time.Now()

				err := q.Take(ctx, tt.maxWait)

				if err == nil || time.Since(start) != tt.want {
					t.Errorf("got %v after %v, want an error after %v", err, time.Since(start), tt.want)
				}
				q.Free()
			})
		})
	}
}

func TestRequestsUseTheReserveOnlyWhenTheirTimeIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots := &Slots{Most: 2 * reserveDivisor}
		q := NewProcessQueue(slots)
		take := func(maxWait time.Duration) {
			start := time.Now()
			err := q.Take(t.Context(), maxWait)
			if err != nil || time.Since(start) != maxWait {
				t.Errorf("got %v after %v, want a slot after %v", err, time.Since(start), maxWait)
			}
		}
		for range slots.Most {
			take(0)
		}
		go take(time.Minute)
		synctest.Wait()
		q.Free()
		q.Free()

		// A later request must not overtake the first, although the reserve is free.
		take(time.Hour)
	})
}
