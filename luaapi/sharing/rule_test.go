package sharing

import (
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/health"
)

func TestWhatARuleMayReturn(t *testing.T) {
	tests := []struct {
		results []lua.LValue
		want    health.State
		isValid bool
	}{
		{nil, health.StateUnknown, true},
		{[]lua.LValue{lua.LNil}, health.StateUnknown, true},
		{[]lua.LValue{lua.LString("up")}, health.StateUp, true},
		{[]lua.LValue{lua.LString("down")}, health.StateDown, true},
		{[]lua.LValue{lua.LString("maintenance")}, health.StateUnknown, false},
		{[]lua.LValue{lua.LTrue}, health.StateUnknown, false},
	}
	for _, test := range tests {
		got, err := Verdict(test.results)
		if got != test.want || (err == nil) != test.isValid {
			t.Errorf("%v: got %v, %v; want %v, valid: %v", test.results, got, err, test.want, test.isValid)
		}
	}
}
