package store

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The state is read before any policy is loaded, so records always exist before their declaration.
func TestRecordsThatAreDeclaredLaterTakeNoRoomFromThePolicy(t *testing.T) {
	const prefix = "record/"
	large := []byte(strconv.Quote(strings.Repeat("x", MaxValue/2)))
	values := Volatile().Values("a.lua")
	for n := 0; values.Set(prefix+strconv.Itoa(n), large, noExpiry) == nil; n++ {
	}

	values.DeclareRecords(func(name string) string {
		if strings.HasPrefix(name, prefix) {
			return prefix
		}
		return ""
	})

	must(t, values.Set("of the policy", large, noExpiry))
	if got := values.VisibleNames(""); !slices.Equal(got, []string{"of the policy"}) {
		t.Errorf("the policy sees %q", got)
	}
	if values.Set(prefix+"another", large, noExpiry) == nil {
		t.Error("the records have exceeded their own room")
	}
}
