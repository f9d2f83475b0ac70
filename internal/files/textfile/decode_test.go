package textfile

import (
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for raw, want := range map[string]string{
		"":                              "",
		"a":                             "a",
		"\ufeffa\r\n":                   "a\r\n",
		"\xff\xfea\x00\xf6\x00":         "aö",
		"\xfe\xff\x00a\xd8\x3d\xde\x00": "a😀",
		"K\xf6ln":                       "K\xf6ln",
		"\ufeffK\xf6ln":                 "K\xf6ln",
		"\xff\xfea\x00b":                "a\ufffd", // It is cut off, and must not pass for a shorter text.
	} {
		if got := string(Decode([]byte(raw))); got != want {
			t.Errorf("%q: got %q, want %q", raw, got, want)
		}
	}
}

func TestFilesThatWouldBeMisreadAreRefused(t *testing.T) {
	for raw, want := range map[string]string{
		"a\x00\n\x00b\x00": "UTF-16 without a byte order mark",
		"\x1f\x8b\x08\x00": "it is not text",
		"a\r\nb\r\n\x1a":   "Ctrl-Z",
		"a\rb\r":           "CR alone",
	} {
		for _, name := range []string{"a.csv", "a.json", "a.yaml"} {
			err := Reader{AllowsRawCells: true}.Read(name, []byte(raw))

			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s with %q: got %v, want %q", name, raw, err, want)
			}
		}
	}
}

func TestOrdinaryTextPassesTheCheck(t *testing.T) {
	for _, text := range []string{"", "a\r\nb\r\n", "[1]\r", "a,\"b\rc\"\nd\n", "K\xf6ln"} {
		if err := Check([]byte(text)); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}
