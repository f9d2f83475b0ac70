package terminal

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestOnlyCtrlCInterrupts(t *testing.T) {
	for typed, want := range map[string]error{"x = 1": nil, "\x03": errInterrupted, "x\x03": errInterrupted} {
		_, err := io.ReadAll(keyboard{strings.NewReader(typed)})

		if !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", typed, err, want)
		}
	}
}

func TestAnInterruptKeepsTheHistory(t *testing.T) {
	var s session
	s.resetEditor()
	s.editor.History.Add("x = 1")

	s.resetEditor()

	if got := s.editor.History.Len(); got != 1 {
		t.Errorf("got %d lines of history, want 1", got)
	}
}
