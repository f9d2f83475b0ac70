package passive

import (
	"errors"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// watching returns the argument of Watch for services whose policy has asked for passive health checks.
func watching(keys ...ipvs.ServiceKey) map[ipvs.ServiceKey]*model.Observe {
	services := map[ipvs.ServiceKey]*model.Observe{}
	for _, key := range keys {
		services[key] = &model.Observe{}
	}
	return services
}

func TestOnlyAPolicyThatAsksForObserveHearsOfALongGap(t *testing.T) {
	key := ipvs.ServiceKey{FWMark: 1}
	tests := []struct {
		services map[ipvs.ServiceKey]*model.Observe
		gap      time.Duration
		wantLate bool
	}{
		{watching(key), maxGap, false},
		{watching(key), 2 * maxGap, true},
		{map[ipvs.ServiceKey]*model.Observe{key: {IsImplied: true}}, 2 * maxGap, false},
		{nil, 2 * maxGap, false},
	}
	for i, tt := range tests {
		s := NewWatcher(nil).Subscribe()
		s.Watch(tt.services)
		s.watcher.setStatus(watcherStatus{gap: tt.gap})

		if got := s.Lateness(); (got != "") != tt.wantLate {
			t.Errorf("row %d: got %q, want late: %v", i, got, tt.wantLate)
		}
	}
}

func TestAProblemSaysWhichSignalsAreMissing(t *testing.T) {
	denied := errors.New("denied")
	for want, last := range map[string]watcherStatus{
		"":                                       {},
		"observe cannot count connections":       {readErr: denied, listenErr: denied},
		"observe cannot see refused connections": {listenErr: denied},
	} {
		w := NewWatcher(nil)
		w.setStatus(last)

		if got, _, _ := strings.Cut(w.Subscribe().Problem(), ":"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAServiceThatHasMovedStaysWithItsNewSubscription(t *testing.T) {
	moved := ipvs.ServiceKey{FWMark: 1}
	w := NewWatcher(nil)
	former := w.Subscribe()
	former.Watch(watching(moved, ipvs.ServiceKey{FWMark: 2}))
	current := w.Subscribe()
	current.Watch(watching(moved))

	former.Watch(nil)

	if len(w.subscribers) != 1 || w.subscribers[moved] != current {
		t.Errorf("got the subscribers %v, want only the new one of %v", w.subscribers, moved)
	}
}
