package language_test

import (
	"testing"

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
