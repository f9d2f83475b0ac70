package metrics

import (
	"bufio"
	"io"
	"strconv"
	"strings"
	"unicode"
)

// ContentType is the HTTP content type of what Write writes.
const ContentType = "text/plain; version=0.0.4; charset=utf-8"

// A Kind is the type of a metric.
type Kind string

// The kinds of metrics.
const (
	Counter   Kind = "counter"   // only grows
	Gauge     Kind = "gauge"     // goes up and down
	Summary   Kind = "summary"   // has quantiles
	Histogram Kind = "histogram" // has buckets
)

// A Family is a metric with all its time series.
type Family struct {
	Name    string
	Help    string // one line
	Kind    Kind
	Samples []Sample

	// More adds samples while the family is written, so that they take no memory. It may be nil.
	More func(*Series)
}

// A Sample is the value of one time series.
type Sample struct {
	Labels []Label
	Value  float64
}

// A Label distinguishes time series of the same metric.
type Label struct{ Name, Value string }

// Add adds a sample. The labels are names and values in turn.
func (f *Family) Add(value float64, labels ...string) {
	s := Sample{Value: value}
	for i := 0; i+1 < len(labels); i += 2 {
		s.Labels = append(s.Labels, Label{labels[i], labels[i+1]})
	}
	f.Samples = append(f.Samples, s)
}

// Write writes families in their order, without those that have no samples.
func Write(w io.Writer, families []Family) error {
	b := bufio.NewWriterSize(w, 32<<10)
	for _, f := range families {
		out := &Series{w: b, family: f}
		for _, s := range f.Samples {
			out.common = out.common[:0]
			for _, l := range s.Labels {
				out.common = appendLabels(out.common, l.Name, l.Value)
			}
			out.Add(s.Value)
		}
		if f.More != nil && out.Under() {
			f.More(out)
		}
	}
	return b.Flush()
}

// A Series writes the samples of a family. Labels are names and values in turn.
type Series struct {
	w      *bufio.Writer
	family Family
	begun  bool
	common []byte
	err    error
}

// Under sets the first labels of the following samples. It returns false if nothing can be written any more.
func (s *Series) Under(labels ...string) bool {
	s.common = appendLabels(s.common[:0], labels...)
	return s.err == nil
}

// Add writes a sample.
func (s *Series) Add(value float64, labels ...string) { s.AddPart("", value, labels...) }

// AddPart writes a sample whose name has a suffix, such as "_bucket".
func (s *Series) AddPart(suffix string, value float64, labels ...string) {
	if f := &s.family; !s.begun {
		s.begun = true
		if f.Help != "" {
			s.w.WriteString("# HELP " + f.Name + " " + escape(f.Help, false) + "\n")
		}
		s.w.WriteString("# TYPE " + f.Name + " " + string(f.Kind) + "\n")
	}
	line := append(append(s.w.AvailableBuffer(), s.family.Name...), suffix...)
	name := len(line)
	line = appendLabels(append(line, s.common...), labels...)
	if len(line) > name {
		line[name] = '{'
		line = append(line, '}')
	}
	_, s.err = s.w.Write(append(strconv.AppendFloat(append(line, ' '), value, 'g', -1, 64), '\n'))
}

// appendLabels appends each label behind a comma.
func appendLabels(b []byte, labels ...string) []byte {
	for i := 0; i+1 < len(labels); i += 2 {
		b = append(append(append(b, ','), labels[i]...), `="`...)
		b = append(append(b, escape(labels[i+1], true)...), '"')
	}
	return b
}

// escape escapes backslashes and line ends, and quotes if quotes is true. A dot replaces other control
// characters, which a terminal could obey.
func escape(text string, quotes bool) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '\\' || r == '"' }) {
		return text
	}
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return '.'
		}
		return r
	}, text)
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), `\`, `\\`)
	text = strings.ReplaceAll(text, "\n", `\n`)
	if quotes {
		text = strings.ReplaceAll(text, `"`, `\"`)
	}
	return text
}

// labelText returns the labels in braces, or nothing if there are none.
func labelText(labels []Label) string {
	if len(labels) == 0 {
		return ""
	}
	parts := make([]string, len(labels))
	for i, l := range labels {
		parts[i] = l.Name + `="` + escape(l.Value, true) + `"`
	}
	return "{" + strings.Join(parts, ",") + "}"
}
