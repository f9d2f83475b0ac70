package schedule

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestFirstRunsAreSpreadEvenly(t *testing.T) {
	const servers, interval = 1000, 10 * time.Second
	var perTenth [10]int
	for i := range servers {
		at := Runs{Every(interval), Phase(fmt.Sprintf("10.0.%d.%d:80", i/250, i%250), "tcp")}.First(noon)
		since := at.Sub(noon)
		if since < 0 || since >= firstWindow {
			t.Fatalf("server %d: first run after %v, want within %v", i, since, firstWindow)
		}
		perTenth[since*10/firstWindow]++
	}
	for i, n := range perTenth {
		if n < servers/20 || n > servers/5 {
			t.Errorf("tenth %d of the window has %d of %d first runs: not even", i, n, servers)
		}
	}
}

func TestFirstRunComesWithinAShortInterval(t *testing.T) {
	for i := range 100 {
		r := Runs{Every(200 * time.Millisecond), Phase(fmt.Sprint(i))}
		if since := r.First(noon).Sub(noon); since < 0 || since >= 200*time.Millisecond {
			t.Errorf("identity %d: first run after %v, want within the interval", i, since)
		}
	}
}

func TestRunsKeepTheirPhase(t *testing.T) {
	r := Runs{Every(10 * time.Second), Phase("a")}
	for _, tt := range []struct {
		name      string
		late      time.Duration // when the run ends that was due at noon
		wantAfter time.Duration
	}{
		{"a short run", 5 * time.Millisecond, 10 * time.Second},
		{"a run that ends just before the next one is due", 9999 * time.Millisecond, 10 * time.Second},
		{"a run of two and a half intervals", 25 * time.Second, 30 * time.Second},
		{"a run of exactly two intervals", 20 * time.Second, 30 * time.Second},
	} {
		if got := r.Next(noon, noon.Add(tt.late)).Sub(noon); got != tt.wantAfter {
			t.Errorf("%s: next run %v after the last one was due, want %v", tt.name, got, tt.wantAfter)
		}
	}
}

func TestSecondRunComesWithinOneInterval(t *testing.T) {
	for i := range 100 {
		after := Runs{Every(time.Minute), Phase(fmt.Sprint(i))}.Second(noon).Sub(noon)
		if after < 30*time.Second || after > time.Minute {
			t.Errorf("identity %d: second run after %v, want between half an interval and a whole", i, after)
		}
	}
}

func TestRunsFallTogether(t *testing.T) {
	for interval, want := range map[time.Duration]int{
		time.Minute: 250, 10 * time.Second: 200, time.Second: 20, 100 * time.Millisecond: 20, 20 * time.Nanosecond: 20,
	} {
		times := map[time.Time]int{}
		for i := range 10_000 {
			r := Runs{Every(interval), Phase(fmt.Sprint(i))}
			now := noon.Add(time.Duration(i) * interval / 10_000)
			due := r.Second(now)
			for range 3 {
				due = r.Next(due, due)
			}
			times[noon.Add(due.Sub(noon)%interval)]++
		}
		if len(times) > want || len(times) < want/2 {
			t.Errorf("every %v: 10,000 runs at %d times, want about %d", interval, len(times), want)
		}
		for at, n := range times {
			if n > 4*10_000/want {
				t.Errorf("every %v: %d runs are at %v, which is not even", interval, n, at)
			}
		}
	}
}

func TestRunsThatBeginTogetherFillTheInterval(t *testing.T) {
	for _, interval := range []time.Duration{5 * time.Second, 30 * time.Second, time.Hour} {
		var tenths [10]int
		for i := range 10_000 {
			r := Runs{Every(interval), Phase(fmt.Sprint(i))}
			second := r.Second(r.First(noon))
			third := r.Third(second, second)
			if gap := third.Sub(second); gap < interval/2 || gap > interval {
				t.Fatalf("every %v: the third run is %v after the second", interval, gap)
			}
			tenths[third.Sub(noon)%interval*10/interval]++
		}
		if slices.Min(tenths[:]) < 700 {
			t.Errorf("every %v: runs in each tenth: %v", interval, tenths)
		}
	}
}

type daily struct{}

func (daily) Next(after time.Time) time.Time {
	return after.Truncate(24 * time.Hour).Add(27 * time.Hour)
}

func TestOtherSchedulesAreFollowedExactly(t *testing.T) {
	r := Runs{daily{}, Phase("a")}
	want := daily{}.Next(noon)
	if got := r.Second(noon); got != want {
		t.Errorf("second run: got %v, want %v", got, want)
	}
	if got := r.Next(noon, noon); got != want {
		t.Errorf("next run: got %v, want %v", got, want)
	}
	if since := r.First(noon).Sub(noon); since >= firstWindow {
		t.Errorf("first run after %v, want soon after the start", since)
	}
}

func TestOnceIsDueOnce(t *testing.T) {
	at := noon.Add(time.Hour)
	if got := Once(at).Next(noon); got != at {
		t.Errorf("before: got %v, want %v", got, at)
	}
	if got := Once(at).Next(at); !got.IsZero() {
		t.Errorf("at its time: got %v, want never again", got)
	}
}

func TestEarliestTakesTheZeroTimeForNever(t *testing.T) {
	var never time.Time
	later := noon.Add(time.Hour)
	for _, c := range []struct{ a, b, want time.Time }{
		{noon, later, noon},
		{later, noon, noon},
		{never, noon, noon},
		{noon, never, noon},
		{never, never, never},
	} {
		if got := Earliest(c.a, c.b); !got.Equal(c.want) {
			t.Errorf("Earliest(%v, %v) = %v, want %v", c.a, c.b, got, c.want)
		}
	}
}
