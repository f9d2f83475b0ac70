package store

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Values are what a policy saves with the Lua module store. They are JSON.

// expectValue compares the value with a name.
func expectValue(t *testing.T, v *Values, name, want string) {
	t.Helper()
	got, ok := v.Get(name)
	if !ok {
		t.Errorf("the value %q is missing, want %s", name, want)
	} else if string(got) != want {
		t.Errorf("the value %q is %s, want %s", name, got, want)
	}
}

// expectNames compares the sorted names of all values.
func expectNames(t *testing.T, v *Values, want ...string) {
	t.Helper()
	if got := v.Names(""); !slices.Equal(got, want) {
		t.Errorf("got the names %q, want %q", got, want)
	}
}

func TestEachPolicyFindsItsOwnValuesAfterARestart(t *testing.T) {
	s := open(t, t.TempDir())
	s.Values("a.lua").Set("x", []byte(`{"n":1}`), noExpiry)
	s.Values("a.lua").Set("deleted", []byte(`2`), noExpiry)
	s.Values("a.lua").Delete("deleted")
	s.Values("b.lua").Set("x", []byte(`"other"`), noExpiry)

	s = s.restart()

	expectValue(t, s.Values("a.lua"), "x", `{"n":1}`)
	expectValue(t, s.Values("b.lua"), "x", `"other"`)
	expectNames(t, s.Values("a.lua"), "x")
}

func TestValuesExpireEvenWhileTheDaemonIsStopped(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		expectRemaining := func(s *runningStore, want ...string) {
			t.Helper()
			values := s.Values("a.lua")
			for _, name := range []string{"lasting", "long", "short"} {
				_, got := values.Get(name)
				if wantFound := slices.Contains(want, name); got != wantFound {
					t.Errorf("Get finds %q: got %v, want %v", name, got, wantFound)
				}
			}
			expectNames(t, values, want...)
		}
		s := open(t, dir)
		values := s.Values("a.lua")
		values.Set("short", []byte("1"), time.Now().Add(time.Minute))
		values.Set("long", []byte("1"), time.Now().Add(time.Hour))
		values.Set("lasting", []byte("1"), noExpiry)
		expectRemaining(s, "lasting", "long", "short")

		time.Sleep(time.Minute)
		expectRemaining(s, "lasting", "long")

		// Setting a value again also saves its new expiry.
		values.Set("long", []byte("1"), time.Now().Add(2*time.Hour))
		s.stop()
		time.Sleep(time.Hour)
		s = open(t, dir)
		expectRemaining(s, "lasting", "long")

		s.stop()
		time.Sleep(time.Hour)
		expectRemaining(open(t, dir), "lasting")
	})
}

func TestTheNameAndTheSizeOfAValueAreLimited(t *testing.T) {
	tests := []struct {
		name    string
		size    int
		wantErr string
	}{
		{"", 1, "needs a name"},
		{strings.Repeat("n", MaxName+1), 1, "the name is 257 bytes long"},
		{"n", MaxValue + 1, "the value is 65537 bytes long"},
	}
	for _, tt := range tests {
		err := Volatile().Values("a.lua").Set(tt.name, bytes.Repeat([]byte("1"), tt.size), noExpiry)

		wantError(t, err, tt.wantErr)
	}
}

func TestTheTotalSizeOfAPolicysValuesIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The limit of 1 MiB has room for 15 values of 64 KiB, because their names count as well.
		largest := make([]byte, MaxValue)
		values := Volatile().Values("a.lua")
		for n := range 15 {
			must(t, values.Set(fmt.Sprint(n), largest, time.Now().Add(time.Minute)))
		}

		err := values.Set("more", largest, noExpiry)
		wantError(t, err, "delete some, or give them a ttl")

		err = values.Set("0", largest, time.Now().Add(time.Hour))
		if err != nil {
			t.Errorf("replacing a value: got %v, want no error", err)
		}

		time.Sleep(time.Minute)
		err = values.Set("more", largest, noExpiry)
		if err != nil {
			t.Errorf("after the other values have expired: got %v, want no error", err)
		}
		expectNames(t, values, "0", "more")
	})
}

func TestADeletedOrReplacedValueNoLongerCountsTowardsTheLimit(t *testing.T) {
	values := Volatile().Values("a.lua")

	for size := range 1000 {
		must(t, values.Set("name", make([]byte, size), noExpiry))
		if size%3 == 0 {
			values.Delete("name")
		}
	}
	values.Delete("name")

	if values.size != 0 {
		t.Errorf("got a total size of %d without any value, want 0", values.size)
	}
}

func TestDeleteReportsWhetherTheValueExisted(t *testing.T) {
	values := Volatile().Values("a.lua")
	must(t, values.Set("name", nil, noExpiry))

	first := values.Delete("name")
	second := values.Delete("name")

	if !first {
		t.Error("the first call returned false, want true")
	}
	if second {
		t.Error("the second call returned true, want false")
	}
}

func TestKeepOnlyDeletesTheValuesOfOtherPolicies(t *testing.T) {
	s := open(t, t.TempDir())
	s.Values("a.lua").Set("x", []byte("1"), noExpiry)
	s.Values("b.lua").Set("x", []byte("1"), noExpiry)

	s.KeepOnly([]string{"b.lua"})
	s = s.restart()

	expectNames(t, s.Values("a.lua"))
	expectNames(t, s.Values("b.lua"), "x")
}

func TestNamesAreSelectedByPrefixAndSorted(t *testing.T) {
	values := Volatile().Values("a.lua")
	for _, name := range []string{"b/2", "a/1", "b/1"} {
		values.Set(name, []byte("1"), noExpiry)
	}

	got := values.Names("b/")

	if want := []string{"b/1", "b/2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExpiredValuesGoAlthoughNobodyReadsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := Volatile().Values("a.lua")
		for i := range 100 {
			time.Sleep(time.Hour)
			v.Set(fmt.Sprint("server ", i), []byte(`1`), time.Now().Add(90*time.Minute))
		}

		if len(v.all) != 2 {
			t.Errorf("the store holds %d values, want the 2 that have not expired", len(v.all))
		}
	})
}
