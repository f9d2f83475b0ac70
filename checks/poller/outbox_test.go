package poller

import (
	"testing"
	"time"
)

func TestResultsAreDueWhenTheyAreManyOrOld(t *testing.T) {
	for _, tt := range []struct {
		results int
		age     time.Duration
		want    bool
	}{
		{0, time.Hour, false},
		{2, maxDeliveryDelay - time.Nanosecond, false},
		{2, maxDeliveryDelay, true},
		{maxUndelivered - 1, time.Microsecond, false},
		{maxUndelivered, time.Microsecond, true},
	} {
		var o outbox
		var a Asker
		for i := range tt.results {
			o.add(&a, Answer{At: second(1).Add(time.Duration(i))})
		}

		got := o.isDue(second(1).Add(tt.age))

		if got != tt.want {
			t.Errorf("%d results after %v: due is %v, want %v", tt.results, tt.age, got, tt.want)
		}
	}
}

func TestAnAskerDoesNotKeepTheMemoryOfABurst(t *testing.T) {
	for size, wantRoom := range map[int]int{maxReusedAnswers: maxReusedAnswers, maxReusedAnswers + 1: 0} {
		var a Asker
		a.Answers(make([]Answer, size))
		if room := cap(a.answers); room != wantRoom {
			t.Errorf("after %d results, there is room for %d, want %d", size, room, wantRoom)
		}
	}
}
