package textfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

var errNoValue = errors.New("it is empty; write [] for an empty list")

// A Reader reads a JSON, YAML or CSV file. It decides on the encoding, the format and the syntax, and leaves the
// meaning of the content to its functions. An error of theirs ends the reading.
type Reader struct {
	// JSON gets a valid text. It is not decoded, because a Go map would lose the order of an object's fields.
	JSON func(text []byte) error

	// YAML gets the only document that is not empty. A value is nil, a bool, an int, an int64, a uint64, a float64, a
	// string, a []any or a map[string]any. Keys and timestamps are strings as written.
	YAML func(document any) error

	// Columns names the columns of a CSV file, with "" for one that must be empty. It is called for each row until it
	// finds a header, whose names then hold for the rest of the file.
	Columns func(cells []string) (names []string, isHeader bool, err error)

	// Record gets the cells of a CSV row that are not empty, with the names of their columns.
	Record func(line int, names, cells []string) error

	// RequiresWhole refuses a CSV row that ends early, as that of a half-written file does.
	RequiresWhole bool

	// AllowsRawCells passes on CSV cells that are not UTF-8.
	AllowsRawCells bool

	// MaxCSVLine limits a line, in bytes, unless it is zero. Each separator takes some fifty bytes of memory.
	MaxCSVLine int
}

// Read reads the content of a file. It is YAML if the name ends with .yaml or .yml in any case, CSV with .csv, and
// otherwise JSON.
func (r Reader) Read(name string, raw []byte) error {
	text := Decode(raw)
	if err := Check(text); err != nil {
		return err
	}
	extension := strings.ToLower(filepath.Ext(name))
	if extension != ".csv" || !r.AllowsRawCells {
		if err := CheckUTF8(text); err != nil {
			return err
		}
	}
	switch extension {
	case ".yaml", ".yml":
		return r.readYAML(text)
	case ".csv":
		return r.readCSV(text)
	}
	return r.readJSON(text)
}

func (r Reader) readJSON(text []byte) error {
	if json.Valid(text) {
		return r.JSON(text)
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return errNoValue
	}
	err := json.Unmarshal(text, new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		// The offset includes the invalid character.
		before := text[:syntax.Offset-1]
		line := 1 + bytes.Count(before, []byte("\n"))
		column := len(before) - bytes.LastIndexByte(before, '\n')
		err = fmt.Errorf("line %d, column %d: %w", line, column, err)
	}
	return fmt.Errorf("not valid JSON: %w", err)
}

func (r Reader) readYAML(text []byte) error {
	document, err := decodeYAML(text)
	if err != nil {
		return fmt.Errorf("not valid YAML: %w", err)
	}
	if document == nil {
		return errNoValue
	}
	return r.YAML(document)
}

func (r Reader) readCSV(text []byte) error {
	for line := range bytes.Lines(text) {
		if r.MaxCSVLine > 0 && len(line) > r.MaxCSVLine {
			return fmt.Errorf("a line has more than %d bytes", r.MaxCSVLine)
		}
	}

	var columns []string
	hasHeader := false
	for row, err := range Rows(text) {
		if err != nil {
			return fmt.Errorf("not valid CSV: %w", err)
		}
		if !hasHeader {
			columns, hasHeader, err = r.Columns(row.Cells)
			if err != nil {
				return fmt.Errorf("line %d: %w", row.Line, err)
			}
			columns = trimUnnamed(columns)
			if hasHeader {
				continue
			}
		}
		if err := r.readRecord(columns, row); err != nil {
			return err
		}
	}
	if columns == nil {
		return errors.New("it is empty: want field names in the first row")
	}
	return nil
}

// trimUnnamed drops the columns after the last one with a name.
func trimUnnamed(columns []string) []string {
	for i, name := range slices.Backward(columns) {
		if name != "" {
			return columns[:i+1]
		}
	}
	return nil
}

// readRecord ignores empty cells, because spreadsheets add them at will.
func (r Reader) readRecord(columns []string, row Row) error {
	if r.RequiresWhole && len(row.Cells) < len(columns) {
		return fmt.Errorf("record on line %d: wrong number of fields", row.Line)
	}
	most := min(len(columns), len(row.Cells))
	names := make([]string, 0, most)
	cells := make([]string, 0, most)
	for i, cell := range row.Cells {
		if cell == "" {
			continue
		}
		if i >= len(columns) || columns[i] == "" {
			return fmt.Errorf("line %d: cannot tell what %.60q is: "+
				"name each column in the first line, and write # before a title", row.Line, cell)
		}
		names = append(names, columns[i])
		cells = append(cells, cell)
	}
	return r.Record(row.Line, names, cells)
}
