package settings

import (
	"errors"
	"slices"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
)

func TestEachMistakeOfACheckIsRecordedAtItsField(t *testing.T) {
	f := fieldtest.Parse(t, "")

	NoteSettings(f, errors.Join(
		check.Mistakef("role", "two\nlines"),
		errors.Join(nil, check.BadValuef("count", 0, "want 1 or more")),
		errors.New("no such field is meant"),
	))

	var got []string
	for _, m := range f.Done() {
		got = append(got, args.Join([]args.FieldError{m}))
	}
	want := []string{"field \"role\": two\nlines", `field "count": count 0: want 1 or more`, "no such field is meant"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
