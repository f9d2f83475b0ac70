package textfile

import "testing"

func TestDecode(t *testing.T) {
	for raw, want := range map[string]string{
		"":                              "",
		"\ufeffa\r\n":                   "a\r\n",
		"\xff\xfea\x00\xf6\x00":         "aö",
		"\xfe\xff\x00a\xd8\x3d\xde\x00": "a😀",
		"a\x00b\x00":                    "ab",
		"\x00a\x00b":                    "ab",
		"a\rb\r":                        "a\nb\n",
		"a\rb\n\x1a":                    "a\rb\n",
		"K\xf6ln":                       "K\xf6ln",
		"\x00\x00\x00\x00":              "\x00\x00\x00\x00",
		"\xff\xfea\x00b":                "\xff\xfea\x00b", // cut off: no shorter text is made of it
	} {
		if got := string(Decode([]byte(raw))); got != want {
			t.Errorf("%q: got %q, want %q", raw, got, want)
		}
	}
}
