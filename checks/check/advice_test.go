package check_test

import (
	"fmt"
	"math"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestParseAdvice(t *testing.T) {
	for text, want := range map[string]string{
		"7":          "weight 7",
		".2":         "weight 1",
		"2147483647": "weight 2147483647",
		"49.9%":      "weight 50 %",
		"0%":         "weight 0 %",
		"25600%":     "weight 25600 %",
	} {
		advice := checktest.Made(t, check.ParseAdvice, text)

		expect(t, text, advice.String(), want)
	}
}

func TestParseAdviceRejectsInvalidWeights(t *testing.T) {
	for _, text := range []string{"25601%", "2147483648", "+5%", "1e2%", "5%%"} {
		advice, err := check.ParseAdvice(text)

		if err == nil || advice.String() != "" {
			t.Errorf("%q: got %q and the error %v, want only an error", text, advice, err)
		}
	}
}

func FuzzParseAdvice(f *testing.F) {
	for _, text := range []string{
		"0", "50", "50%", "25600%", "25601%", "2147483647", "2147483648", "-1", "+1", "%", "", "1_0", "0x1", "٣",
	} {
		f.Add(text)
	}
	limits := map[check.AdviceKind]int{check.SetWeight: math.MaxInt32, check.ScaleWeight: check.MaxPercent}
	f.Fuzz(func(t *testing.T, text string) {
		advice, err := check.ParseAdvice(text)
		if err != nil {
			expect(t, "advice that comes with an error", advice, check.Advice{})
			return
		}
		limit, isKnownKind := limits[advice.Kind]
		if !isKnownKind || advice.Value < 0 || advice.Value > limit {
			t.Errorf("%q: got %#v, want a weight or a percentage within its range", text, advice)
		}
	})
}

func TestAnAddedWeightIsShownWithItsSign(t *testing.T) {
	advice := check.Advice{Kind: check.AddWeight, Value: 3}

	expect(t, "text", advice.String(), "weight +3")
}

func TestOnlyAWeightOfZeroOrLessIsRoundedToZero(t *testing.T) {
	for weight, want := range map[float64]float64{-1: 0, 0: 0, 0.01: 1, 1.49: 1, 1.5: 2} {
		expect(t, fmt.Sprint(weight), check.RoundWeight(weight), want)
	}
}
