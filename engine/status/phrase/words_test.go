package phrase

import (
	"testing"
	"time"
)

func TestSimilarAgesAreShownAsOne(t *testing.T) {
	now := time.Now()
	earliest := now.Add(-100 * time.Second)
	tests := map[time.Time]string{
		{}:                         "100s",
		now.Add(-90 * time.Second): "100s",
		now.Add(-89 * time.Second): "89s to 100s",
	}
	for latest, want := range tests {
		if got := AgeRange(earliest, latest, now); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNumbersInNamesAreComparedByValue(t *testing.T) {
	ordered := []string{"site", "site-9", "site-10", "site-10a", "site-11", "site-109", "site-a"}
	for i, first := range ordered {
		for _, second := range ordered[i+1:] {
			if CompareNames(first, second) >= 0 || CompareNames(second, first) <= 0 {
				t.Errorf("want %s before %s", first, second)
			}
		}
	}
}
