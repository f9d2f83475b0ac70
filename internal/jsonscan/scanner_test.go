package jsonscan

import (
	"encoding/json"
	"testing"
)

// FuzzToken checks that a string, number or literal is valid, and has the same value, as for encoding/json.
func FuzzToken(f *testing.F) {
	for _, text := range []string{
		``, ` `, `0`, `-0`, `-`, `01`, `-01`, `1.`, `.5`, `1.50`, `1e`, `1e+`, `1E-07`, `1.5e3.2`, `+1`, `0x1`, "\t12\r\n ", "1\f", "1\x00",
		`true`, `tru`, `truex`, `false`, `null`, `Null`, `]`, `,`,
		`""`, `"`, `"a`, `"a\`, `"a\"`, `"\"\\\/\b\f\n\r\t"`, `"\a"`, `"\u00eF"`, `"\u00e"`, `"\u0g00"`, `"\u00`, `"\ud800"`,
		`"\ud83d\ude00"`, "\"\t\"", "\"\x1fn\"", "\"\x7f\"", "\"\xff\"", `"é"`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := Scanner{Text: text}
		token := s.Token()
		if token == "[" || token == "{" {
			return
		}
		isValid := token != "" && s.AtEnd()
		if want := json.Valid([]byte(text)); isValid != want {
			t.Fatalf("%q: got the token %q, but encoding/json says that validity is %v", text, token, want)
		}
		if !isValid || token[0] != '"' {
			return
		}
		var want string
		err := json.Unmarshal([]byte(text), &want)
		if got := string([]rune(Unquote(token))); err != nil || got != want {
			t.Errorf("%q: got %q, want %q (error %v)", text, got, want, err)
		}
	})
}
