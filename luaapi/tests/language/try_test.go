package language_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/host"
)

func TestTry(t *testing.T) {
	luatest.Run(t, func(b *luatest.Bench) {
		L := b.VM.State()
		L.SetGlobal("try", host.NewTry(L))
	}, []luatest.Case{
		{Name: "a success", Script: `print(try(1, 2))`, Want: "1\t2"},
		{Name: "no reason", Script: `try(false)`, Err: "no reason given"},
		{Name: "a caught failure", Script: `print(pcall(try, nil, "late", "timeout"))`, Want: "false\tlate"},
		{Name: "an unknown cause", Script: `try(nil, "late", "slow")`, Err: "unknown cause"},
	})
}
