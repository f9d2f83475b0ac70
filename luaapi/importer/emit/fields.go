package emit

import (
	"fmt"
	"strings"
	"time"
)

// Fields are the entries of a Lua table, as code.
type Fields []string

// Code adds a field whose value is a number, a boolean, Fields, or code that the importer made.
func (f *Fields) Code(name string, value any) { *f = append(*f, fmt.Sprintf("%s = %v", name, value)) }

// Text adds a field with a text, unless it is empty.
func (f *Fields) Text(name, value string) {
	if value != "" {
		f.Code(name, Quote(value))
	}
}

// Number adds a field with a number, unless it is 0.
func (f *Fields) Number(name string, value int) {
	if value != 0 {
		f.Code(name, value)
	}
}

// Duration adds a field with a duration, unless it is 0.
func (f *Fields) Duration(name string, value time.Duration) {
	if value != 0 {
		f.Text(name, strings.Replace(value.String(), "m0s", "m", 1))
	}
}

// String returns the table on one line.
func (f Fields) String() string {
	if len(f) == 0 {
		return "{}"
	}
	return "{ " + strings.Join(f, ", ") + " }"
}

// OneOrList returns the only entry, or else the table.
func (f Fields) OneOrList() string {
	if len(f) == 1 {
		return f[0]
	}
	return f.String()
}

// Texts returns a list of texts.
func Texts(texts ...string) (list Fields) {
	for _, text := range texts {
		list = append(list, Quote(text))
	}
	return list
}
