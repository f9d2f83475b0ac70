package api

import (
	"testing"
	"time"

	"luavs/engine/store"
)

func TestWhichKeysExpireSoon(t *testing.T) {
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		lifetimes []time.Duration // of keys with one name
		after     time.Duration
		want      int
	}{
		"far":         {[]time.Duration{90 * day}, 75 * day, 0},
		"near":        {[]time.Duration{90 * day}, 77 * day, 1},
		"expired":     {[]time.Duration{90 * day}, 92 * day, 1},
		"long ago":    {[]time.Duration{90 * day}, 98 * day, 0},
		"replaced":    {[]time.Duration{90 * day, 180 * day}, 80 * day, 0},
		"ten days":    {[]time.Duration{10 * day}, 7 * day, 0},
		"short-lived": {[]time.Duration{time.Hour}, 59 * time.Minute, 0},
	} {
		keys := NewKeysWithoutDashboard(store.Volatile().Records("keys"))
		for _, lifetime := range c.lifetimes {
			if _, err := keys.Change(t.Context(), KeyRequest{New: &Key{Name: "deploy", Role: RoleRead, Until: time.Now().Add(lifetime)}}); err != nil {
				t.Fatal(err)
			}
		}
		if got := keys.Problems(time.Now().Add(c.after)); len(got) != c.want {
			t.Errorf("%s: got %+v, want %d", name, got, c.want)
		}
	}
}
