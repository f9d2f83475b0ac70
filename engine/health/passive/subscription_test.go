package passive

import (
	"errors"
	"strings"
	"testing"
	"time"

	"luavs/ipvs"
)

func TestOnlyASubscriptionWithServicesIsLateAfterALongGap(t *testing.T) {
	one := []ipvs.ServiceKey{{FWMark: 1}}
	tests := []struct {
		keys     []ipvs.ServiceKey
		gap      time.Duration
		wantLate bool
	}{
		{one, maxGap, false},
		{one, 2 * maxGap, true},
		{nil, 2 * maxGap, false},
	}
	for _, tt := range tests {
		s := NewWatcher(nil).Subscribe()
		s.Watch(tt.keys, nil)
		s.watcher.setStatus(watcherStatus{gap: tt.gap})

		if got := s.Lateness(); (got != "") != tt.wantLate {
			t.Errorf("%d services, a gap of %v: got %q, want late: %v", len(tt.keys), tt.gap, got, tt.wantLate)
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
	former.Watch([]ipvs.ServiceKey{moved, {FWMark: 2}}, nil)
	current := w.Subscribe()
	current.Watch([]ipvs.ServiceKey{moved}, nil)

	former.Watch(nil, nil)

	if len(w.subscribers) != 1 || w.subscribers[moved] != current {
		t.Errorf("got the subscribers %v, want only the new one of %v", w.subscribers, moved)
	}
}
