package textfmt_test

import (
	"math"
	"testing"

	"luavs/internal/textfmt"
)

var (
	percentages = map[string]float64{
		"0%": 0, "30%": 30, "030%": 30, "2.5%": 2.5, ".5%": 0.5, "5.%": 5, "+5%": 5, "1e1%": 10, "25600%": 25600,
	}
	notPercentages = []string{
		"", "%", "30", "30%%", "30 %", " 30%", "%30", "2,5%", "-1%", "-0%", "nan%", "inf%", "1e999%", "٣%",
	}
)

func TestParsePercent(t *testing.T) {
	for text, want := range percentages {
		if got, ok := textfmt.ParsePercent(text); !ok || got != want {
			t.Errorf("%q: got %v, %v; want %v", text, got, ok, want)
		}
	}
	for _, text := range notPercentages {
		if got, ok := textfmt.ParsePercent(text); ok {
			t.Errorf("%q was read as %v, want it rejected", text, got)
		}
	}
}

func FuzzParsePercent(f *testing.F) {
	for text := range percentages {
		f.Add(text)
	}
	for _, text := range notPercentages {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		percent, ok := textfmt.ParsePercent(text)
		if !ok {
			expect(t, "value of an invalid percentage", percent, 0)
		}
		isUsable := percent >= 0 && percent <= math.MaxFloat64
		if !isUsable {
			t.Errorf("%q: got %v, want a finite number from 0 up", text, percent)
		}
	})
}
