package host

import (
	"strings"
	"testing"
)

func TestARefusedRequestTakesNoSlots(t *testing.T) {
	for requested, want := range map[int]int{2: 2, 3: 0} {
		slots := Slots{Most: 2}
		err := slots.Take(requested)
		if slots.Taken() != want || (err == nil) != (want > 0) {
			t.Errorf("%d of 2: got %d slots and %v, want %d", requested, slots.Taken(), err, want)
		}
	}
}

func TestOnlyALongMessageIsClipped(t *testing.T) {
	longest := strings.Repeat("x", MaxMessage)
	tests := map[string]string{longest: longest, longest + "x": longest + "...", longest[1:] + "é": longest[1:] + "..."}
	for text, want := range tests {
		if got := Clip(text); got != want {
			t.Errorf("%d bytes became %d, want %d", len(text), len(got), len(want))
		}
	}
}
