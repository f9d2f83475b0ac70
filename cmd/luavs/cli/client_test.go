package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const validAPIFile = "LUAVS_API=https://lb1\r\nLUAVS_KEY=hush\r\n"

func TestSettingsOfTheAPIInAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "api")
	t.Setenv(fileVariable, path)
	for _, name := range []string{apiVariable, keyVariable, rootsVariable} {
		t.Setenv(name, "")
	}
	for text, want := range map[string]string{
		"# lb1\r\nLUAVS_API=\"https://lb1\"\r\nLUAVS_KEY=hush\r\n": "",
		"\ufeff" + validAPIFile: "",
		"\xff\xfe" + strings.Join(strings.Split(validAPIFile, ""), "\x00") + "\x00": "", // UTF-16, as PowerShell writes it
		"":                                     "LUAVS_API is not set",
		"LUAVS_API=https://lb1":                "LUAVS_KEY is not set",
		"LUAVS_API=http://lb1\nLUAVS_KEY=hush": "clear text",
		"\nhush":                               "api:2: want",
		strings.Repeat("#", maxAPIFile+1):      "is larger than",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got := ""
		if _, err := newClient(""); err != nil {
			got = err.Error()
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hush") {
			t.Errorf("%.60q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzParseAPIFile(f *testing.F) {
	for _, seed := range []string{validAPIFile, "\ufeff# lb1\nLUAVS_ROOTS='ca.crt'", "\xff\xfe#\x00", "hush", "hush\x00", "hush\x1a", "hush\rhush"} {
		f.Add([]byte(seed))
	}
	withoutContent := regexp.MustCompile(`^api(:\d+: want LUAVS_API=, LUAVS_KEY= or LUAVS_ROOTS= and a value` +
		`|: it has NUL bytes, so it is not text, or is UTF-16 without a byte order mark: save it as UTF-8` +
		`|: it ends with Ctrl-Z, as files of DOS do: remove that character` +
		`|: its lines end with CR alone: save it with LF or CRLF)$`)
	f.Fuzz(func(t *testing.T, text []byte) {
		variables, err := parseAPIFile("api", text)
		if err != nil && !withoutContent.MatchString(err.Error()) {
			t.Errorf("the error may show a secret: %v", err)
		}
		for name, value := range variables {
			isKnown := name == apiVariable || name == keyVariable || name == rootsVariable
			if !isKnown || strings.Contains(value, "\n") {
				t.Errorf("got %q=%q", name, value)
			}
		}
	})
}

func TestTheListenVariableCountsWhateverItLooksLike(t *testing.T) {
	for value, want := range map[string]string{
		"/tmp/a:b/luavs.sock": "/tmp/a:b/luavs.sock",
		"build/luavs.sock":    "build/luavs.sock",
		"1.sock":              "1.sock",
		"":                    defaultSocket,
		"9756":                "9756",
		"0.0.0.0":             "0.0.0.0",
		"127.0.0.1:9756":      "127.0.0.1:9756",
		"::":                  "::",
		"https://lb1:9756":    "https://lb1:9756",
	} {
		t.Setenv(listenVariable, value)

		if got := localSocket(); got != want {
			t.Errorf("%q: got the socket %s, want %s", value, got, want)
		}
	}
}
