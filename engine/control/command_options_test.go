package control

import (
	"strings"
	"testing"

	"luavs/engine/model"
)

func TestWhichOptionsOfMarksACommandMayHave(t *testing.T) {
	longest := strings.Repeat("x", model.MaxOwnerName)
	tests := map[string]struct {
		order Order
		want  bool
	}{
		"a drain with options":  {Order{Do: DoDrain, Owner: longest, Keep: "50%", For: "1h", Grace: "0s"}, true},
		"a repeated resume":     {Order{Do: DoResume, Repeat: true, Servers: &[]string{"a"}}, true},
		"a repeated drain":      {Order{Do: DoDrain, Repeat: true}, false},
		"a reset with an owner": {Order{Do: DoWeight, Reset: true, Owner: "ci"}, false},
		"a reset with servers":  {Order{Do: DoWeight, Reset: true, Servers: &[]string{"a"}}, false},
		"a resume with keep":    {Order{Do: DoResume, Keep: "1"}, false},
		"a resume with for":     {Order{Do: DoResume, For: "1h"}, false},
		"a resume with grace":   {Order{Do: DoResume, Grace: "1m"}, false},
		"an invalid grace":      {Order{Do: DoDrain, Grace: "soon"}, false},
		"an invalid keep":       {Order{Do: DoDrain, Keep: "some"}, false},
		"for no time":           {Order{Do: DoDrain, For: "0s"}, false},
		"no servers":            {Order{Do: DoDrain, Servers: &[]string{}}, false},
		"an empty name":         {Order{Do: DoDrain, Servers: &[]string{"a", ""}}, false},
		"a long owner":          {Order{Do: DoDrain, Owner: longest + "x"}, false},
		"an owner on two lines": {Order{Do: DoDrain, Owner: "a\nb"}, false},
	}
	for name, tt := range tests {
		err := tt.order.validate()
		if isValid := err == nil; isValid != tt.want {
			t.Errorf("%s: got %v, want valid = %v", name, err, tt.want)
		}
	}
}
