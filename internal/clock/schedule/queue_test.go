package schedule

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestQueueRunsWhatIsDueInOrder(t *testing.T) {
	q := &Queue{}
	var ran []int
	items := map[int]*Func{}
	for _, second := range []int{5, 1, 4, 2, 3} {
		items[second] = &Func{Run: func(time.Time) { ran = append(ran, second) }}
		q.Schedule(items[second], noon.Add(time.Duration(second)*time.Second))
	}
	q.Remove(items[2])
	q.Schedule(items[5], noon)                     // sooner than before
	q.Schedule(items[1], noon.Add(10*time.Second)) // later than before
	q.FireDue(noon.Add(4 * time.Second))
	if want := []int{5, 3, 4}; !slices.Equal(ran, want) {
		t.Errorf("ran %v, want %v", ran, want)
	}
	if got, want := q.Next(), noon.Add(10*time.Second); !got.Equal(want) {
		t.Errorf("next: got %v, want %v", got, want)
	}
	q.Schedule(items[1], time.Time{})
	if got := q.Next(); !got.IsZero() {
		t.Errorf("next of an empty queue: got %v, want never", got)
	}
}

func TestQueueMayBeChangedByWhatItRuns(t *testing.T) {
	q := &Queue{}
	runs := 0
	again := &Func{}
	again.Run = func(now time.Time) {
		runs++
		q.Schedule(again, now.Add(time.Second))
	}
	q.Schedule(again, noon)
	for s := range 5 {
		q.FireDue(noon.Add(time.Duration(s) * time.Second))
	}
	if runs != 5 {
		t.Errorf("ran %d times in five seconds, want 5", runs)
	}
}

func TestQueueAgreesWithASortedList(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	var q Queue
	in := map[*Func]time.Time{}
	all := make([]*Func, 50)
	for i := range all {
		all[i] = &Func{Run: func(time.Time) {}}
	}
	for range 5000 {
		it := all[rnd.IntN(len(all))]
		if rnd.IntN(3) == 0 {
			q.Remove(it)
			delete(in, it)
		} else {
			in[it] = noon.Add(time.Duration(rnd.IntN(1000)) * time.Second)
			q.Schedule(it, in[it])
		}
		var want time.Time
		for _, at := range in {
			if want.IsZero() || at.Before(want) {
				want = at
			}
		}
		if got := q.Next(); !got.Equal(want) {
			t.Fatalf("next: got %v, want %v", got, want)
		}
		if got := q.When(it); !got.Equal(in[it]) {
			t.Fatalf("a timer that was scheduled or removed: due %v, want %v", got, in[it])
		}
	}
}
