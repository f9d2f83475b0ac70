package model

import "luavs/checks"

// Outcomes are the last 30 outcomes of a check: two bits each, behind a first bit that is set.
type Outcomes uint64

const outcomeBits = 2 * 30

// With returns the outcomes after another run.
func (o Outcomes) With(last checks.Outcome) Outcomes {
	o = max(o, 1)<<2 | Outcomes(last&3)
	if o >= 2<<outcomeBits {
		o = o&(1<<outcomeBits-1) | 1<<outcomeBits
	}
	return o
}

// String returns a character for each, the oldest first: . pass, x fail, ~ degraded, ? unknown.
func (o Outcomes) String() string {
	var text [outcomeBits / 2]byte
	i := len(text)
	for ; o > 1 && i > 0; o >>= 2 {
		i--
		text[i] = "?.x~"[o&3]
	}
	return string(text[i:])
}

// endWith reports whether the last n outcomes, or as many as are kept, were the same one.
func (o Outcomes) endWith(last checks.Outcome, n int) bool {
	for range min(n, outcomeBits/2) {
		if o <= 1 || checks.Outcome(o&3) != last {
			return false
		}
		o >>= 2
	}
	return true
}
