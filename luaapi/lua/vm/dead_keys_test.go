package vm

import (
	"context"
	_ "embed"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

//go:embed testdata/traversals.lua
var traversals string

// sweepOnRequest makes collectgarbage wait while the memory is measured, as another task would do it.
func sweepOnRequest(v *VM) {
	v.State().Register("collectgarbage", func(L *lua.LState) int {
		Wait(L, func(context.Context) { v.refreshReading() })
		return 0
	})
}

// loaded returns a VM that has run src, and what it has printed.
func loaded(t testing.TB, limits Limits, src string) (*VM, string) {
	t.Helper()
	v, printed := printer(t, Options{Name: "t.lua", Limits: limits})
	sweepOnRequest(v)
	if err := v.RunMain(t.Context(), compileScript(t, src)); err != nil {
		t.Fatal(err)
	}
	return v, printed()
}

func mustCall(t testing.TB, v *VM, name string) {
	t.Helper()
	if err := call(t.Context(), v, name); err != nil {
		t.Fatal(err)
	}
}

func listedKeys(v *VM, global string) int {
	return len(internalsOf(v.State().GetGlobal(global).(*lua.LTable)).keys)
}

func TestTraversalsDoWhatLua51Does(t *testing.T) {
	sameAsLua51(t, "lua51-traversals", traversals)
}

func TestDeadKeysAreDropped(t *testing.T) {
	for _, key := range []string{"'k' .. i", "i + 0.5", "i + 1e9", "-i", "{}", "function() end", "{ t }"} {
		v, _ := loaded(t, Limits{}, "t = { stays = true } for i = 1, 1000 do local k = "+key+" t[k] = true t[k] = nil end")
		if got := listedKeys(v, "t"); got > 5 {
			t.Errorf("with the keys %s, the table lists %d, want at most 5", key, got)
		}
	}
}

func TestDeadKeysAreDroppedFarBelowTheLimit(t *testing.T) {
	v, _ := loaded(t, Limits{Memory: 1 << 40}, `t = {} local n = 0
		function churn() for _ = 1, 1000 do n = n + 1 t[-n] = true t[-n] = nil end end`)
	for round := 1; round <= 1000; round++ {
		mustCall(t, v, "churn")
		if listedKeys(v, "t") < round*1000 {
			return
		}
	}
	t.Error("the table lists a million dead keys")
}

func TestNextContinuesAfterASweep(t *testing.T) {
	const fill = "local t = {} for i = 1, 4 do t['k' .. i] = i end "
	for _, s := range []script{
		{"from a constant", "t.k2 = nil collectgarbage() print(next(t, 'k2'))", "k3\t3"},
		{"from an equal string", "local k = 'k' .. 2 t[k] = nil collectgarbage() print(next(t, k))", "k3\t3"},
		{"from the start if the key was lost", "t['k' .. 2] = nil collectgarbage() print(next(t, 'k' .. 2))", "k1\t1"},
		{"although keys are added", `for k, i in pairs(t) do
			print(i)
			if i == 2 then t[k] = nil t['k' .. 3] = nil t['k' .. 5] = 5 collectgarbage() end
		end`, "1; 2; 4; 5"},
	} {
		if _, got := loaded(t, Limits{}, fill+s.src); got != s.want {
			t.Errorf("%s: printed %q, want %q", s.name, got, s.want)
		}
	}
}
