package model

import "testing"

func TestParseReserve(t *testing.T) {
	for text, want := range map[string]Reserve{"0": {}, "2": {2, false}, "200": {200, false}, "0%": {0, true}, "050%": {50, true}, "100%": {100, true}} {
		if got, err := ParseReserve(text); err != nil || got != want {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "%", "half", "-1", "-1%", "1.5", "2.5%", "101%", "2147483648"} {
		if got, err := ParseReserve(text); err == nil {
			t.Errorf("%q was read as %v", text, got)
		}
	}
}
