package vm

import (
	"context"
	"errors"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

func TestTheLargestVariablesAreNamed(t *testing.T) {
	const fill = `local function fill(into, n)
		for i = 1, n do into['secret' .. i] = ('secret..'):rep(2^17) end
	end `
	for _, s := range []script{
		{"a global", "seen = {} function run() fill(seen, 3) measure() end", "'seen' in t.lua (3 MB, 3 entries)"},
		{"a local of the file", "local seen = {} function run() fill(seen, 3) measure() end", "'seen' in t.lua (3 MB, 3 entries)"},
		{"a local of a task", "function run() local a, b = {}, {} fill(b, 3) measure() end", "'b' in t.lua (3 MB, 3 entries)"},
		{
			"a local after a block", "function run() do local a = {} end local b = {} fill(b, 3) measure() end",
			"'b' in t.lua (3 MB, 3 entries)",
		},
		{
			"a local of a module",
			"local M, seen = {}, {} function M.add() fill(seen, 3) end function run() M.add() measure() end",
			"'seen' in t.lua (3 MB, 3 entries)",
		},
		{
			"nested tables", "local all = { secret = {} } function run() local part = all.secret fill(part, 3) measure() end",
			"'all' in t.lua (3 MB, 1 entry, 3 more in nested tables)",
		},
		{
			"several", "local a, b = {}, {} function run() fill(a, 1) fill(b, 2) measure() end",
			"'b' in t.lua (2 MB, 2 entries), 'a' in t.lua (1 MB, 1 entry)",
		},
		{"computed globals", "function run() fill(_G, 3) measure() end", "'_G' in t.lua (3 MB"},
		{
			"a large integer key", "local hours = {} function run() hours[490000] = 1 measure() end",
			"1 entry; a large integer key reserves room for all smaller ones, so use tostring(key))",
		},
	} {
		t.Run(s.name, func(t *testing.T) {
			v, _ := loaded(t, Limits{}, fill+s.src)
			v.State().Register("measure", func(L *lua.LState) int {
				v.SetLimits(Limits{Memory: 1 << 20})
				Wait(L, func(context.Context) { v.refreshReading() })
				return 0
			})
			err := call(t.Context(), v, "run")
			if !errors.Is(err, ErrMemory) || !strings.Contains(err.Error(), s.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("got %v, want %s and no secret", err, s.want)
			}
		})
	}
}
