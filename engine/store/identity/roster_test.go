package identity

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/engine/store"
	"luavs/internal/undo"
)

// A version is an active policy with declarations of one shared kind.
type version struct {
	set      Set
	declared []*Declaration
}

// activate takes a word for each declaration. Its characters are the trigger, the code and a captured value, and any
// further ones are the name.
func activate(t *testing.T, values *store.Values, file string) *version {
	t.Helper()
	v := &version{}
	for i, word := range strings.Fields(file) {
		v.declared = append(v.declared, v.set.Declare(&undo.Log{}, OnceRemedy, Declaration{
			Trigger:    word[:1],
			CodeHash:   CodeHash{Code: uint16(word[1]), Values: uint16(word[2])},
			Name:       word[3:],
			Place:      i + 1,
			DefaultKey: strconv.Itoa(i + 1),
		}))
	}
	if err := v.set.Activate(values); err != nil {
		t.Fatal(err)
	}
	return v
}

func (v *version) expectKeys(t *testing.T, want string) {
	t.Helper()
	var keys []string
	for _, d := range v.declared {
		keys = append(keys, d.Key())
	}
	if got := strings.Join(keys, " "); got != want {
		t.Errorf("got the keys %q, want %q", got, want)
	}
}

func newValues() *store.Values { return store.Volatile().Values("web.lua") }

func TestKeysFollowDeclarations(t *testing.T) {
	tests := map[string]struct{ versions, want string }{
		"upgrade":                     {"Af1 Bg1name Af1", "1 2 3"},
		"appended":                    {"Af1 > Af1 Ag1", "1 2"},
		"inserted":                    {"Af1 > Ag1 Af1", "1+2 1"},
		"name before trigger":         {"Af1x Bg1y > Af1y Bg1x", "2 1"},
		"trigger before code":         {"Af1 > Ch1 Bf1 Ag1", "1+2 2 1"},
		"code before order":           {"Af1 Ag1 > Ag2 Af2", "2 1"},
		"values before order":         {"Af1 Af2 > Af2 Af1", "2 1"},
		"order":                       {"Af1 Ag1 > Bf2 Ah1 Ai1", "1+2 1 2"},
		"trigger of the neighbour":    {"Af1 Bg1 > Bf1 Cg1", "1 2"},
		"trigger edited and moved":    {"Af1 > Cg1 Bf1", "1+2 1"},
		"all edited in place":         {"Af1 > Bg2", "1"},
		"name added":                  {"Af1 Ag1 > Ag1y Af1x", "2 1"},
		"name removed":                {"Af1x Ag1y > Ag1 Af1", "2 1"},
		"other name":                  {"Af1x > Af1y", "1+2"},
		"new named one beside edited": {"Af1 > Ag1x Ah1", "1+2 1"},
		"new after a removal":         {"Af1 > > Bg1", "1+2"},
		"return with other code":      {"Af1 > > Ag1", "1"},
		"return with another trigger": {"Af1 > > Bf1", "1"},
		"edit before return":          {"Af1 Ag1 > Ag1 > Ah1", "2"},
		"return after a removal":      {"Af1 Ag1 > Ag1 > Ag1 Af1", "2 1"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			values := newValues()
			var last *version
			for file := range strings.SplitSeq(test.versions, ">") {
				last = activate(t, values, file)
			}
			last.expectKeys(t, test.want)
			if names := values.Names(""); len(names) > 0 {
				t.Errorf("the policy sees %q in its store", names)
			}
		})
	}
}

const (
	publishedName = "luavs roster/remedy with once"
	localName     = "luavs roster/local/remedy with once"
)

func putRoster(t *testing.T, values *store.Values, name string, text []byte) {
	t.Helper()
	if err := values.Set(name, text, time.Time{}); err != nil {
		t.Fatal(err)
	}
}

func TestDirectorsAgreeOnKeys(t *testing.T) {
	veteran := newValues()
	activate(t, veteran, "Af1")
	activate(t, veteran, "Bg1 Af1")
	published, _ := veteran.Get(publishedName)

	tests := map[string]struct {
		file       string
		meetsLater bool
		want       string
	}{
		"same file":                 {"Bg1 Af1", false, "1+2 1"},
		"own code":                  {"Bh1 Ai1", false, "1+2 1"},
		"other triggers":            {"Cg1 Df1", false, "1 2"},
		"same file, met later":      {"Bg1 Af1", true, "1+2 1"},
		"other order, met later":    {"Af1 Bg1", true, "1 1+2"},
		"own code, met later":       {"Bh1 Ai1", true, "1+2 1"},
		"key of another, met later": {"Ch1 Ai1", true, "1+3 1"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			values := newValues()
			if !test.meetsLater {
				putRoster(t, values, publishedName, published)
			}
			v := activate(t, values, test.file)
			putRoster(t, values, publishedName, published)
			v.expectKeys(t, test.want)
			activate(t, values, test.file+" Zz1").expectKeys(t, test.want+" 3")
		})
	}
}

func TestALateKeyAvoidsTheDeclaredOnes(t *testing.T) {
	values := newValues()
	activate(t, values, "Af1 Ag1")
	v := activate(t, values, "Ag1")
	for wanted, want := range map[string]string{"2": "2+late", "3": "3"} {
		if got := v.set.LateKey(OnceRemedy, "", wanted); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARosterDoesNotGrowWithEdits(t *testing.T) {
	values := newValues()
	for i := range 2 * maxRemoved {
		activate(t, values, fmt.Sprint("Af1name", i))
	}
	text, _ := values.Get(localName)
	if got := len(decode(text).keys); got != 1+maxRemoved {
		t.Errorf("got %d entries, want %d", got, 1+maxRemoved)
	}
}

// savedRoster is the format of 0.8.0, with the key 7 for Af1.
const savedRoster = `{"keys":["7"],"traits":"AAAAAAAAAADT2Z6LAAAAAQBmADEA"}`

func TestTheSavedFormatStaysReadable(t *testing.T) {
	values := newValues()
	putRoster(t, values, localName, []byte(savedRoster))
	activate(t, values, "Ag1 Af1").expectKeys(t, "1 7")
}

func FuzzDecode(f *testing.F) {
	for _, text := range []string{savedRoster, `{"keys":["1"],"traits":"AA=="}`, `{"traits":"AA=="}`, `7`, ``} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		next := decode(text).next([]*Declaration{{DefaultKey: "1"}})
		if got := len(decode(next.encode()).withoutRemoved().keys); got != 1 {
			t.Errorf("got %d keys for one declaration", got)
		}
	})
}
