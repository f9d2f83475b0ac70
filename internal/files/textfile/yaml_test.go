package textfile

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// showYAML returns the document of a text, or the error.
func showYAML(text string) string {
	value, err := decodeYAML([]byte(text))
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(value)
}

var yamlSamples = map[string]string{
	"# nothing": "<nil>",
	"[1, 2.5, no, true, ~, 2026-01-05, 10.0.0.1:80]":                 "[1 2.5 no true <nil> 2026-01-05 10.0.0.1:80]",
	"80: a\r\n---\r\n- b":                                            `line 2: a second document begins; remove the "---", or split the file`,
	"---\n# a\n---\n80: a\n...\n---\n":                               "map[80:a]",
	"- &a {x: 1, y: 1}\n- {x: 2, <<: [*a, {y: 3, z: 3}]}":            "[map[x:1 y:1] map[x:2 y:1 z:3]]",
	"[0443, -010, 080, 00, 0_10, !!int 010, 0.5, 0o10, 0x10, '010']": "[443 -10 80 0 10 10 0.5 8 16 010]",
	"<<: 1":         "line 1: << needs a mapping or a list of mappings",
	"a: {{ name }}": "line 1: a key must be a string, not a list or mapping",
	"&a [*a]":       "line 1: more than 100 levels of nesting, or an anchor that contains itself",
	"%TAG !y! tag:yaml.org,2002:\n---\n!y!int 0x10": "16",
}

func TestYAML(t *testing.T) {
	for text, want := range yamlSamples {
		if got := showYAML(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestYAMLExplainsPastedText(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n\tb: 1":      "line 2 is indented with a tab",
		"a:\u00a01\nb: 2": "line 1 has a no-break space",
		"```yaml\na: 1":   "line 1 is a Markdown fence",
	} {
		if got := showYAML(text); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestYAMLErrorsQuoteNoValue(t *testing.T) {
	for value, want := range map[string]string{
		"*hunter2":          "line 2: a value that begins with * refers to an unknown anchor",
		"[a, *hunter2]":     "line 2: a value that begins with *",
		"!!int hunter2":     "line 2: the value is not a valid !!int",
		"!!bool hunter2":    "line 2: the value is not a valid !!bool",
		"!!binary hunter2!": "line 2: the value is not a valid !!binary",
		"*hunter2!":         "line 2: ",
		"@hunter2":          "line 2: ",
	} {
		got := showYAML("user: a\npassword: " + value)
		if !strings.Contains(got, want) || strings.Contains(got, "hunter") {
			t.Errorf("%s: got %s, want %s and no password", value, got, want)
		}
	}
}

func TestYAMLIsBounded(t *testing.T) {
	const maxAllocated = 128 << 20
	doubling := "- &a0 x\n"
	for i := range 60 {
		doubling += fmt.Sprintf("- &a%d [*a%d, *a%[2]d]\n", i+1, i)
	}
	long := "- &a " + strings.Repeat("x", 1<<20) + "\n"
	for name, c := range map[string]struct{ text, want string }{
		"repeated keys":  {strings.Repeat("addr: a\nport: 80\n", 10_000), `line 3: the key "addr" is repeated`},
		"nested aliases": {doubling, "more than 131072 values"},
		"aliased values": {long + strings.Repeat("- *a\n", 100), "aliases expand"},
		"aliased keys":   {long + strings.Repeat("- *a : 1\n", 100), "aliases expand"},
		"tag prefixes":   {"%TAG ! " + strings.Repeat("x", 1<<20) + "\n---\n" + strings.Repeat("- !a 1\n", 1000), "%TAG directives expand"},
		"tiny values":    {"{" + strings.Repeat("a,", 2<<20) + "}", "more than 131072 values"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := showYAML(c.text)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !strings.Contains(got, c.want) || allocated > maxAllocated {
			t.Errorf("%s: got %.100s with %d bytes allocated, want %s", name, got, allocated, c.want)
		}
	}
}

func FuzzYAML(f *testing.F) {
	for text := range yamlSamples {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		value, err := decodeYAML(text)
		if err == nil {
			expectDocumentedTypes(t, value)
		}
	})
}

func expectDocumentedTypes(t *testing.T, value any) {
	switch value := value.(type) {
	case nil, bool, int, int64, uint64, float64, string:
	case []any:
		for _, item := range value {
			expectDocumentedTypes(t, item)
		}
	case map[string]any:
		for _, field := range value {
			expectDocumentedTypes(t, field)
		}
	default:
		t.Errorf("got a %T", value)
	}
}
