package ipvs

import (
	"fmt"
	"math"
	"testing"
)

func TestARequestKnowsItsNumbersWhenTheyWrapAround(t *testing.T) {
	r := request{last: math.MaxUint32 - 1}

	r.reset()
	r.addCommand(firstFamily, 0, cmdFlush, nil)
	r.addSentinel()

	for seq, want := range map[uint32]bool{math.MaxUint32 - 1: false, math.MaxUint32: true, 0: true, 1: false} {
		expect(t, fmt.Sprint("contains ", seq), r.contains(seq), want)
	}
}
