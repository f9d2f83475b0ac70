package textfile

import (
	"fmt"
	"strings"
	"testing"
)

// transcribe returns what a reader passes to its functions, or its error. The first row of a table is its header.
func transcribe(r Reader, name, text string) string {
	var transcript strings.Builder
	note := func(values ...any) error {
		_, err := fmt.Fprint(&transcript, values...)
		return err
	}
	r.JSON = func(text []byte) error { return note(string(text)) }
	r.YAML = func(document any) error { return note(document) }
	r.Columns = func(cells []string) ([]string, bool, error) { return cells, true, nil }
	r.Record = func(line int, names, cells []string) error { return note(line, names, cells) }
	if err := r.Read(name, []byte(text)); err != nil {
		return err.Error()
	}
	return transcript.String()
}

func TestReader(t *testing.T) {
	plain := Reader{}
	whole := Reader{RequiresWhole: true}
	rawCells := Reader{AllowsRawCells: true}
	for name, tt := range map[string]struct {
		reader                Reader
		file, text, wantStart string
	}{
		"a byte order mark":       {plain, "a.json", "\ufeff[1]", "[1]"},
		"no extension":            {plain, "a", "[1]", "[1]"},
		"invalid JSON":            {plain, "a.json", "[\n 1,,]", "not valid JSON: line 2, column 4: invalid"},
		"an invalid first byte":   {plain, "a.json", "x", "not valid JSON: line 1, column 1: invalid"},
		"half of a JSON text":     {plain, "a.json", "[1,", "not valid JSON: line 1, column 3: unexpected end"},
		"no JSON":                 {plain, "a.json", " \n", "it is empty"},
		"an empty first document": {plain, "a.YML", "---\n---\n- 1", "[1]"},
		"a second document":       {plain, "a.yaml", "- 1\n---\n- 2", "not valid YAML: line 2: a second document"},
		"no YAML":                 {plain, "a.yaml", "# none", "it is empty"},
		"empty columns":           {whole, "a.CSV", ";a;b;\n;1;\n;2;3;;", "2 [a] [1]3 [a b] [2 3]"},
		"a short row":             {plain, "a.csv", "a,b\n1", "2 [a] [1]"},
		"a short row, if whole":   {whole, "a.csv", "a,b\n1", "record on line 2: wrong number of fields"},
		"a long row":              {plain, "a.csv", "a\n1,2", `line 2: cannot tell what "2" is`},
		"an unnamed column":       {plain, "a.csv", ",a\n1,2", `line 2: cannot tell what "1" is`},
		"no CSV":                  {plain, "a.csv", "# none", "it is empty"},
		"Latin-1":                 {plain, "a.csv", "a\n\xf6", "line 2 is not UTF-8"},
		"Latin-1 in raw cells":    {rawCells, "a.csv", "a\n\xf6", "2 [a] [\xf6]"},
		"Latin-1 outside cells":   {rawCells, "a.yaml", "\xf6", "line 1 is not UTF-8"},
		"the longest line":        {Reader{MaxCSVLine: 3}, "a.csv", "a\n123", "2 [a] [123]"},
		"a longer line":           {Reader{MaxCSVLine: 3}, "a.csv", "a\n1234", "a line has more than 3 bytes"},
	} {
		got := transcribe(tt.reader, tt.file, tt.text)

		if !strings.HasPrefix(got, tt.wantStart) {
			t.Errorf("%s: got %q, want %q", name, got, tt.wantStart)
		}
	}
}
