package textfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"
)

// A Row is a line of a table.
type Row struct {
	Line  int      // counted from 1
	Cells []string // without spaces around them
}

// Rows returns the rows of a CSV text whose cells are separated by commas, semicolons or tabs. It leaves
// out empty rows, lines that begin with #, and Excel's first line "sep=;". An error ends the sequence.
func Rows(text []byte) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		comma, table := separator(text)
		r := csv.NewReader(bytes.NewReader(table))
		r.Comma, r.Comment, r.FieldsPerRecord, r.TrimLeadingSpace = comma, '#', -1, comma != '\t'
		for {
			cells, err := r.Read()
			if err != nil {
				if !errors.Is(err, io.EOF) {
					yield(Row{}, err)
				}
				return
			}
			for i := range cells {
				cells[i] = strings.TrimSpace(cells[i])
			}
			line, _ := r.FieldPos(0)
			if slices.Max(cells) != "" && !yield(Row{line, cells}, nil) {
				return
			}
		}
	}
}

// separator returns what separates the cells of the first row, a comma if in doubt, and the table.
func separator(text []byte) (comma rune, table []byte) {
	if rest, ok := bytes.CutPrefix(text, []byte("sep=")); ok && len(rest) > 0 {
		return rune(rest[0]), rest[1:]
	}
	for line := range bytes.Lines(text) {
		if line[0] == '#' || len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		for _, comma := range ",;\t" {
			for i, part := range bytes.Split(line, []byte(`"`)) {
				if i%2 == 0 && bytes.ContainsRune(part, comma) {
					return comma, text
				}
			}
		}
		break
	}
	return ',', text
}
