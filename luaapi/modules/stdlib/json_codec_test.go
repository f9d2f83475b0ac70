package stdlib

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"
)

func TestTextThatIsTooLongForJSON(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	_, err := newJSONCodec(L).decode(L, strings.Repeat(" ", maxJSON)+"1")
	if err == nil || !strings.Contains(err.Error(), "want at most 4194304") {
		t.Errorf("error %v, want one about the limit", err)
	}
}

// overJSONLimit matches the reasons for which a text of valid syntax is rejected.
var overJSONLimit = regexp.MustCompile(`not UTF-8|is repeated|is too large|more than \d+|want at most`)

// Decoding never panics. It accepts only what encoding/json accepts, and a second round
// trip changes nothing.
func FuzzJSONDecode(f *testing.F) {
	for _, s := range []string{`{"a":[1,2.5e-3,"x\u00e9\ud800",true,null,{}]}`, `[[],{}]`, `"\ud83d\ude00"`, `9007199254740993`, `-0`, `{"":{"":1}}`, `[1,]`, ` 1 `, "\"\xff\"", `{"a":1,"a":2}`} {
		f.Add(s)
	}
	L := lua.NewState()
	defer L.Close()
	codec := newJSONCodec(L)
	f.Fuzz(func(t *testing.T, text string) {
		v, err := codec.decode(L, text)
		if err != nil {
			if err.Error() == "" || strings.Contains(err.Error(), "\n") {
				t.Errorf("decode(%q): the reason %q is not one line", text, err)
			}
			isOverLimit := overJSONLimit.MatchString(err.Error())
			if json.Valid([]byte(text)) && !isOverLimit {
				t.Errorf("decode(%q): got the error %q, want none for valid JSON", text, err)
			}
			return
		}
		if !json.Valid([]byte(text)) {
			t.Fatalf("decode(%q) = %v, but it is not JSON", text, v)
		}
		again, err := codec.encode(nil, v, false)
		if err != nil {
			t.Fatalf("encode of decode(%q): %v", text, err)
		}
		if !json.Valid([]byte(again)) {
			t.Fatalf("encode of decode(%q) = %q is not JSON", text, again)
		}
		second, err := codec.decode(L, again)
		if err != nil {
			t.Fatalf("decode(%q), of %q: %v", again, text, err)
		}
		if third, _ := codec.encode(nil, second, false); third != again {
			t.Errorf("%q becomes %q and then %q", text, again, third)
		}
	})
}

// Strings and numbers survive a round trip.
func FuzzJSONEncode(f *testing.F) {
	f.Add("key", "a\x00\"\\\u2028<", 0.1)
	f.Add("", "\xff", 1e308)
	L := lua.NewState()
	defer L.Close()
	codec := newJSONCodec(L)
	f.Fuzz(func(t *testing.T, key, text string, n float64) {
		v := L.NewTable()
		v.RawSetString(key, lua.LString(text))
		v.RawSetString(key+"n", lua.LNumber(n))
		out, err := codec.encode(nil, v, true)
		if err != nil {
			return
		}
		back, err := codec.decode(L, out)
		if err != nil {
			t.Fatalf("decode(%q): %v", out, err)
		}
		got := []lua.LValue{back.(*lua.LTable).RawGetString(key), back.(*lua.LTable).RawGetString(key + "n")}
		if diff := cmp.Diff([]lua.LValue{lua.LString(text), lua.LNumber(n)}, got); diff != "" && !digits(got[1]) {
			t.Errorf("%q (-want +got):\n%s", out, diff)
		}
	})
}

// digits reports whether a number was decoded as a string of its digits.
func digits(v lua.LValue) bool {
	s, ok := v.(lua.LString)
	return ok && len(s) >= 16
}

func TestStringsAreEscapedAsByTheStandardLibrary(t *testing.T) {
	L := lua.NewState()
	defer L.Close()
	list := L.NewTable()
	var texts []string
	for r := range '\u2030' {
		texts = append(texts, string(r))
		list.Append(lua.LString(string(r)))
	}
	var want strings.Builder
	encoder := json.NewEncoder(&want)
	encoder.SetEscapeHTML(false)
	encoder.Encode(texts)

	got, err := newJSONCodec(L).encode(nil, list, false)

	if diff := cmp.Diff(want.String(), got+"\n"); err != nil || diff != "" {
		t.Errorf("error %v (-want +got):\n%s", err, diff)
	}
}
