package check_test

import (
	"testing"

	"luavs/checks/check"
)

func TestParseAdvice(t *testing.T) {
	for text, want := range map[string]string{
		"7": "weight 7", ".2": "weight 1", "49.9%": "weight 50 %", "0%": "weight 0 %", "25600%": "weight 25600 %",
		"25601%": "", "2147483648": "", "+5%": "", "1e2%": "", "5%%": "",
	} {
		got, err := check.ParseAdvice(text)
		if got.String() != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzParseAdvice(f *testing.F) {
	for _, text := range []string{"0", "50", "50%", "25600%", "25601%", "2147483647", "2147483648", "-1", "+1", "%", "", "1_0", "0x1", "٣"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, err := check.ParseAdvice(text)
		switch {
		case err != nil && a != (check.Advice{}):
			t.Errorf("%q: %+v beside %v", text, a, err)
		case err == nil && (a.Value < 0 || a.Value > 1<<31-1 || a.Kind == check.ScaleWeight && a.Value > check.MaxPercent):
			t.Errorf("%q: %+v", text, a)
		case err == nil && a.Kind != check.SetWeight && a.Kind != check.ScaleWeight:
			t.Errorf("%q: %+v", text, a)
		}
	})
}
