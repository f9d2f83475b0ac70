package stdlib

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/servertest"
)

// describeDecoded shows all that Lua code can see of a result, including the order of pairs and the sign of zero.
func describeDecoded(c *jsonCodec, v lua.LValue, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	t, isTable := v.(*lua.LTable)
	if !isTable {
		return fmt.Sprintf("%T(%#v)", v, scalarOf(c, v))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "{array=%v", t.Metatable == c.array)
	for key, value := t.Next(lua.LNil); key != lua.LNil; key, value = t.Next(key) {
		fmt.Fprintf(&b, " %#v=%s", key, describeDecoded(c, value, nil))
	}
	return b.String() + "}"
}

func scalarOf(c *jsonCodec, v lua.LValue) any {
	if v == c.null {
		return "null"
	}
	if n, isNumber := v.(lua.LNumber); isNumber {
		return float64(n)
	}
	return v
}

// compareWithReference returns the description of a text's result, which must be the same as in release 0.15.0.
func compareWithReference(t *testing.T, L *lua.LState, text string, maxItems int) string {
	t.Helper()
	c := codecOf(L)
	v, err := c.parse(L, text, maxItems)
	got := describeDecoded(c, v, err)
	v, referenceErr := referenceParse(c, L, text, maxItems)
	isRejectedByBoth := err != nil && referenceErr != nil
	if isRejectedByBoth && hasWideSyntaxError(text) {
		return got
	}
	if want := describeDecoded(c, v, referenceErr); got != want {
		t.Fatalf("%q with at most %d values:\n got %s\nwant %s", text, maxItems, got, want)
	}
	return got
}

// hasWideSyntaxError reports whether the first syntax error of a text spans several bytes. From Go 1.27 on, its position is
// the last of them. The reference then reads the others as part of a token, and may name another of the text's errors.
func hasWideSyntaxError(text string) bool {
	text = strings.TrimPrefix(text, byteOrderMark)
	validLength, err := findSyntaxError(text)
	isInsideCharacter := validLength < len(text) && !utf8.RuneStart(text[validLength])
	return isInsideCharacter || strings.Contains(err.Error(), "invalid escape sequence")
}

// jsonOriginals are the texts that the comparison mutates. Several are just beside a limit.
var jsonOriginals = []string{
	`{"status":"UP","db":{"status":"UP","lag":0.25,"note":null},"queues":[{"depth":120},{"depth":3}],"ok":true}`,
	"\ufeff [ 1 ,\r\n\t-0 , 2.5E+3 , false , [ ] , { } , \"\" ]\n",
	`{"a":1,"b":{"a":2,"b":[]},"\u0062b":3,"":4,"c":5,"d":6,"e":7,"f":8,"g":9,"h":10}`,
	`["\"\\\/\b\f\n\r\t","\u00e9é\ud83d\ude00😀","\ud800","\udc00\u0000"]`,
	`[9007199254740992,9007199254740993,-9007199254740993,999999999999999,123456789012345678901,1e308,1e-99,0.1]`,
	`["UP","UP","ab","ba",{"UP":"ab","ab":"UP"},"a\u0062"]`,
	strings.Repeat("[", maxJSONDepth) + "1" + strings.Repeat("]", maxJSONDepth),
	`1e99`, `"text"`, `null`,
}

// mutateJSON inserts, replaces or deletes a little, or cuts the text off.
func mutateJSON(random *rand.Rand, text []byte) []byte {
	pieces := []string{
		"", " ", "\n", ",", ":", "[", "]", "{", "}", "[[", `"`, `\`, `\u`, "a", "b", "e", "0", "9", "-", "+", ".", "true", "nul",
		`"a":0,`, "1e999", "\x00", "\x1f", "\xff", "\ufeff",
	}
	at := random.IntN(len(text) + 1)
	if random.IntN(10) == 0 {
		return text[:at]
	}
	end := min(at+random.IntN(3), len(text))
	return slices.Replace(text, at, end, []byte(pieces[random.IntN(len(pieces))])...)
}

func TestDecodingGivesTheValuesAndErrorsOfTheReference(t *testing.T) {
	servertest.Slow(t)
	const seed, texts = 1, 30_000
	L := lua.NewState()
	defer L.Close()
	unseen := []string{
		"{array=true", "{array=false", "not UTF-8", "is repeated", "is too large", " values", "levels of arrays",
		"ends too soon", "invalid character", "more text after",
	}

	random := rand.New(rand.NewPCG(seed, 0))
	for i := range texts {
		text := []byte(jsonOriginals[i%len(jsonOriginals)])
		for range random.IntN(4) {
			text = mutateJSON(random, text)
		}
		maxItems := maxJSONItems
		if random.IntN(4) == 0 {
			maxItems = random.IntN(12)
		}
		result := compareWithReference(t, L, string(text), maxItems)
		unseen = slices.DeleteFunc(unseen, func(part string) bool { return strings.Contains(result, part) })
	}
	if len(unseen) > 0 {
		t.Errorf("no text had a result with %q", unseen)
	}
}

func FuzzJSONAgainstTheReference(f *testing.F) {
	for _, text := range jsonOriginals {
		f.Add(text, uint8(200))
	}
	f.Add(`["\ud"\u0000"]`, uint8(200))
	L := lua.NewState()
	defer L.Close()
	f.Fuzz(func(t *testing.T, text string, maxItems uint8) { compareWithReference(t, L, text, int(maxItems)) })
}
