package host

import (
	"errors"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

func compileChunk(t *testing.T, L *lua.LState, name, code string) *lua.LFunction {
	t.Helper()
	f, err := L.Load(strings.NewReader(code), name)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestPositionsSkipTheLibrary(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	var got []string
	L.Register("note", func(L *lua.LState) int {
		got = []string{Here(L).In("web.lua"), Outward(L, 2).In("other.lua")}
		return 0
	})
	L.SetGlobal("library", compileChunk(t, L, LibraryPrefix+"lib]", "note()"))
	L.Push(compileChunk(t, L, "web.lua", "local function f() library() end\npcall(f)"))

	L.Call(0, 0)

	if want := []string{"line 1", "line 2 of web.lua"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyFunctionsOfThePolicyGiveAnErrorAPosition(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	for f, want := range map[*lua.LFunction]string{
		compileChunk(t, L, "web.lua", ""):            "web.lua:",
		compileChunk(t, L, LibraryPrefix+"lib]", ""): "wrong",
		NewTry(L): "wrong",
	} {
		if got := WithPosition(f, errors.New("wrong")).Error(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want it to begin with %q", got, want)
		}
	}
}
