package halib

import (
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
)

func TestWhatARuleMayReturn(t *testing.T) {
	tests := []struct {
		results []lua.LValue
		want    model.State
		isValid bool
	}{
		{nil, model.StateUnknown, true},
		{[]lua.LValue{lua.LNil}, model.StateUnknown, true},
		{[]lua.LValue{lua.LString("up")}, model.StateUp, true},
		{[]lua.LValue{lua.LString("down")}, model.StateDown, true},
		{[]lua.LValue{lua.LString("maintenance")}, model.StateUnknown, false},
		{[]lua.LValue{lua.LTrue}, model.StateUnknown, false},
	}
	for _, test := range tests {
		got, err := Verdict(test.results)
		if got != test.want || (err == nil) != test.isValid {
			t.Errorf("%v: got %v, %v; want %v, valid: %v", test.results, got, err, test.want, test.isValid)
		}
	}
}
