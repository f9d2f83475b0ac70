package check

import (
	"fmt"
	"math"
	"regexp"
	"strconv"

	"luavs/internal/textfmt"
)

// MaxPercent is the highest percentage of the configured weight that a check can advise. It scales a weight of 1 to
// HAProxy's maximum, 256.
const MaxPercent = 25600

// An Advice is the weight that a result proposes for its server. The zero Advice proposes none.
type Advice struct {
	Kind AdviceKind

	// IsDrain is true if weight 0 is an instruction and not a measurement, so that no computed weight overrides it.
	IsDrain bool `json:",omitempty"`

	Value int
}

// An AdviceKind says how the value of an [Advice] changes the weight.
type AdviceKind uint8

// The kinds.
const (
	// NoAdvice leaves the weight alone.
	NoAdvice AdviceKind = iota

	// SetWeight replaces the weight with a value from 0 to 2147483647.
	SetWeight

	// AddWeight adds the value, which may be negative, to the configured weight, like keepalived's misc_dynamic.
	AddWeight

	// ScaleWeight takes the value as a percentage of the configured weight, like HAProxy's agent-check.
	ScaleWeight
)

// String returns the advice in words, such as "weight 50 %".
func (a Advice) String() string {
	switch a.Kind {
	case SetWeight:
		return fmt.Sprintf("weight %d", a.Value)
	case AddWeight:
		return fmt.Sprintf("weight %+d", a.Value)
	case ScaleWeight:
		return fmt.Sprintf("weight %d %%", a.Value)
	}
	return ""
}

// RoundWeight rounds a weight to an integer. A positive weight never becomes 0, which would take its server out of
// rotation.
func RoundWeight(weight float64) float64 {
	if weight <= 0 {
		return 0
	}
	return max(1, math.Round(weight))
}

// plainWeight matches a number or a percentage without a sign or an exponent. A server that sends "+5%" means something
// else than 5%.
var plainWeight = regexp.MustCompile(`^[0-9]*\.?[0-9]+%?$`)

// ParseAdvice reads a weight: a number from 0 to 2147483647, or a percentage of the configured weight up to
// [MaxPercent], such as "50%". Fractions are rounded with [RoundWeight].
func ParseAdvice(text string) (Advice, error) {
	if !plainWeight.MatchString(text) {
		return Advice{}, invalidWeightError(text)
	}
	if percent, ok := textfmt.ParsePercent(text); ok && percent <= MaxPercent {
		return Advice{Kind: ScaleWeight, Value: int(RoundWeight(percent))}, nil
	}
	weight, err := strconv.ParseFloat(text, 64)
	if err != nil || weight > math.MaxInt32 {
		return Advice{}, invalidWeightError(text)
	}
	return Advice{Kind: SetWeight, Value: int(RoundWeight(weight))}, nil
}

func invalidWeightError(text string) error {
	return fmt.Errorf("weight %s: want an integer from 0 up, or a percentage from 0%% to %d%%", textfmt.Quote(text), MaxPercent)
}
