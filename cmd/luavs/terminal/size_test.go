package terminal

import (
	"fmt"
	"testing"
)

func TestOnlyAValidVariableOverridesTheSize(t *testing.T) {
	t.Setenv(SizeVariable, "")
	actual := fmt.Sprint(Size())
	for value, want := range map[string]string{
		"81x25":   "81 25",
		"99999x1": "10000 1",
		"81x0":    actual,
		"-1x25":   actual,
		"81":      actual,
	} {
		t.Setenv(SizeVariable, value)

		if got := fmt.Sprint(Size()); got != want {
			t.Errorf("%s: got the size %s, want %s", value, got, want)
		}
	}
}
