package faults

import (
	"slices"
	"strings"
	"testing"
)

func TestList(t *testing.T) {
	const all = "abcdefghijklmnop"
	has := strings.Contains
	tests := []struct {
		name  string
		fails func(steps string) bool
		want  string
	}{
		{"one step matters", func(s string) bool { return has(s, "k") }, "k"},
		{"distant steps matter", func(s string) bool { return has(s, "a") && has(s, "h") && has(s, "p") }, "ahp"},
		{"no step matters", func(string) bool { return true }, ""},
		{"all steps matter", func(s string) bool { return s == all }, all},
		{"a step matters only while a later one is there", func(s string) bool {
			undoesK := has(s, "a") || !has(s, "l")
			return has(s, "k") && undoesK
		}, "k"},
	}
	for _, tt := range tests {
		steps := []byte(all)

		got := Shrink(steps, func(part []byte) bool { return tt.fails(string(part)) })

		if string(got) != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
		if string(steps) != all {
			t.Errorf("%s: the argument was changed to %q", tt.name, steps)
		}
	}
}

func TestListNeedsFewAttemptsForALongSequence(t *testing.T) {
	const length, culprit, maxAttempts = 1000, 617, 30
	steps := make([]int, length)
	for i := range steps {
		steps[i] = i
	}
	attempts := 0

	got := Shrink(steps, func(part []int) bool {
		attempts++
		return slices.Contains(part, culprit)
	})

	if !slices.Equal(got, []int{culprit}) || attempts > maxAttempts {
		t.Errorf("got %v after %d attempts, want [%d] after at most %d", got, attempts, culprit, maxAttempts)
	}
}
