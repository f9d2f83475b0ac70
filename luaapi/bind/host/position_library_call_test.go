package host

import (
	"slices"
	"testing"

	lua "github.com/yuin/gopher-lua"
)

func TestTheCurrentConstructorIsTheInnermostThatHasNotEnded(t *testing.T) {
	L := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer L.Close()

	endOuter := BeginLibraryCall(L, "outer")
	endInner := BeginLibraryCall(L, "inner")
	got := []string{CurrentLibraryCall(L)}
	endInner()
	got = append(got, CurrentLibraryCall(L))
	endOuter()
	got = append(got, CurrentLibraryCall(L))

	if want := []string{"inner", "outer", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
