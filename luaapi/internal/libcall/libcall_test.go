package libcall

import (
	"slices"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

func TestTheCurrentConstructorIsTheInnermostThatHasNotEnded(t *testing.T) {
	L := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer L.Close()

	endOuter := Begin(L, "outer")
	endInner := Begin(L, "inner")
	got := []string{Current(L)}
	endInner()
	got = append(got, Current(L))
	endOuter()
	got = append(got, Current(L))

	if want := []string{"inner", "outer", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
