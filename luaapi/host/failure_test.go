package host_test

import (
	"testing"

	"luavs/checks"
	"luavs/luaapi/host"
	"luavs/luaapi/scripttest"
)

func TestTry(t *testing.T) {
	scripttest.Run(t, func(b *scripttest.Bench) {
		L := b.VM.State()
		L.SetGlobal("try", host.NewTry(L))
	}, []scripttest.Case{
		{Name: "a success", Script: `print(try(1, 2))`, Want: "1\t2"},
		{Name: "no reason", Script: `try(false)`, Err: "no reason given"},
		{Name: "a caught failure", Script: `print(pcall(try, nil, "late", "timeout"))`, Want: "false\tlate"},
		{Name: "an unknown cause", Script: `try(nil, "late", "slow")`, Err: "unknown cause"},
	})
}

func TestALocalFailureSaysNothingAboutTheServer(t *testing.T) {
	for cause, want := range map[checks.Cause]checks.Outcome{checks.Local: checks.Unknown, checks.TLS: checks.Fail} {
		failure := host.Failure{Cause: cause}
		if got := failure.Result().Outcome; got != want {
			t.Errorf("%s: got %v, want %v", cause, got, want)
		}
	}
}
