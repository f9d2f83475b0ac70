package textfmt

import (
	"math"
	"strconv"
	"strings"
)

// ParsePercent returns 2.5 for "2.5%". A percentage is finite and not negative. Its range is up to the caller.
func ParsePercent(text string) (percent float64, ok bool) {
	number, hasSuffix := strings.CutSuffix(text, "%")
	percent, err := strconv.ParseFloat(number, 64)
	if !hasSuffix || err != nil {
		return 0, false
	}
	isFinite := !math.IsInf(percent, 0) && !math.IsNaN(percent)
	if !isFinite || math.Signbit(percent) {
		return 0, false
	}
	return percent, true
}
