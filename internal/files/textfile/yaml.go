package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"go.yaml.in/yaml/v3"
)

// Limits of a YAML text. What an alias refers to counts each time it is used.
const (
	maxYAMLValues = 1 << 17  // a list of 10,000 servers with all fields fits
	maxYAMLBytes  = 16 << 20 // of all keys and scalars
	maxYAMLDepth  = 100
)

var errTooManyValues = fmt.Errorf("more than %d values; split the file", maxYAMLValues)

// tagDirective matches the declaration of a tag prefix, which the parser copies into each node that uses it.
var tagDirective = regexp.MustCompile(`%TAG[ \t]+!.*`)

// decodeYAML returns the only document of a text that is not empty, or nil if there is none. Time and memory are bounded
// whatever the text contains.
func decodeYAML(text []byte) (any, error) {
	if err := checkParserCost(text); err != nil {
		return nil, err
	}
	r := yamlReader{text: text, parser: yaml.NewDecoder(bytes.NewReader(text))}
	var only any
	for {
		value, line, err := r.document()
		switch {
		case errors.Is(err, io.EOF):
			return only, nil
		case err != nil:
			return nil, err
		case value != nil && only != nil:
			return nil, fmt.Errorf(`line %d: a second document begins; remove the "---", or split the file`, line)
		case value != nil:
			only = value
		}
	}
}

// checkParserCost refuses a text whose syntax tree could be too large, because the parser has no such limit.
// Every entry of a list or mapping needs one of the indicators that it counts.
func checkParserCost(text []byte) error {
	directiveBytes := len(text) - len(tagDirective.ReplaceAll(text, nil))
	if directiveBytes > 0 && bytes.Count(text, []byte("!")) > maxYAMLBytes/directiveBytes {
		return fmt.Errorf("%%TAG directives expand to more than %d bytes; remove them", maxYAMLBytes)
	}
	indicators := 0
	for i, c := range text {
		switch c {
		case ',', '[', '{':
			indicators++
		case '-', ':', '?':
			insideWord := i+1 < len(text) && '!' <= text[i+1] && text[i+1] <= '~'
			if !insideWord {
				indicators++
			}
		}
	}
	if indicators > maxYAMLValues {
		return errTooManyValues
	}
	return nil
}

// A yamlReader converts syntax trees to values. The library's own conversion compares every pair of keys in
// a mapping, and builds an error message for each equal pair.
type yamlReader struct {
	text          []byte
	parser        *yaml.Decoder
	values, bytes int // converted so far
}

// document returns the next document, and the line on which it begins.
func (r *yamlReader) document() (value any, line int, err error) {
	var root yaml.Node
	if err := r.parser.Decode(&root); err != nil {
		return nil, 0, r.explain(err)
	}
	value, err = r.value(root.Content[0], 0)
	return value, root.Line, err
}

// unknownAnchor matches the only error of the parser that quotes the text. It has neither a type nor a line number.
var unknownAnchor = regexp.MustCompile(`unknown anchor '(.*)' referenced`)

// explain returns the error to show for one of the parser. It quotes no value, because that may be a secret.
func (r *yamlReader) explain(err error) error {
	match := unknownAnchor.FindStringSubmatch(err.Error())
	if match == nil {
		return fmt.Errorf("%w%s", err, syntaxHint(r.text))
	}
	before, _, _ := bytes.Cut(r.text, []byte("*"+match[1]))
	line := 1 + bytes.Count(before, []byte("\n"))
	return fmt.Errorf("line %d: a value that begins with * refers to an unknown anchor; if it is a string, quote it", line)
}

// syntaxHint names a likely cause of a syntax error that the parser does not explain.
func syntaxHint(text []byte) string {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		switch {
		case bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte("\t")):
			return fmt.Sprintf(" (line %d is indented with a tab; use spaces)", number)
		case bytes.ContainsRune(line, '\u00a0'):
			return fmt.Sprintf(" (line %d has a no-break space; use a plain space)", number)
		case bytes.HasPrefix(line, []byte("```")):
			return fmt.Sprintf(" (line %d is a Markdown fence; remove it)", number)
		}
	}
	return ""
}

func (r *yamlReader) value(n *yaml.Node, depth int) (any, error) {
	n = followAlias(n)
	r.values++
	r.bytes += len(n.Value) + len(n.Tag)
	switch {
	case r.values > maxYAMLValues:
		return nil, errTooManyValues
	case r.bytes > maxYAMLBytes:
		return nil, fmt.Errorf("aliases expand to more than %d bytes", maxYAMLBytes)
	case depth > maxYAMLDepth:
		return nil, fmt.Errorf("line %d: more than %d levels of nesting, or an anchor that contains itself", n.Line, maxYAMLDepth)
	case n.Kind == yaml.SequenceNode:
		return r.list(n, depth+1)
	case n.Kind == yaml.MappingNode:
		return r.mapping(n, depth+1)
	case n.Tag == "!!str" || n.Tag == "!!timestamp":
		return n.Value, nil
	}
	var scalar any
	if err := asDecimal(*n).Decode(&scalar); err != nil {
		// The library's error quotes the value, which may be a secret.
		return nil, fmt.Errorf("line %d: the value is not a valid %s; correct it, or remove the tag", n.Line, n.Tag)
	}
	return scalar, nil
}

// paddedNumber matches an integer with leading zeros. Its groups are the sign and the other digits.
var paddedNumber = regexp.MustCompile(`^([-+]?)0[0_]*([0-9][0-9_]*)$`)

// asDecimal removes the leading zeros of a number, because the library follows YAML 1.1, in which 0443 is octal.
func asDecimal(n yaml.Node) *yaml.Node {
	if n.Tag == "!!int" || n.Tag == "!!float" {
		n.Value = paddedNumber.ReplaceAllString(n.Value, "$1$2")
	}
	return &n
}

func followAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func (r *yamlReader) list(n *yaml.Node, depth int) ([]any, error) {
	items := []any{}
	for _, child := range n.Content {
		item, err := r.value(child, depth)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}

func (r *yamlReader) mapping(n *yaml.Node, depth int) (map[string]any, error) {
	fields := map[string]any{}
	var mergeKey *yaml.Node
	for i := 0; i < len(n.Content); i += 2 {
		key := followAlias(n.Content[i])
		if key.Kind != yaml.ScalarNode {
			return nil, fmt.Errorf("line %d: a key must be a string, not a list or mapping", key.Line)
		}
		if _, repeated := fields[key.Value]; repeated {
			return nil, fmt.Errorf(`line %d: the key %.60q is repeated; if this is a list, start each entry with "- "`, key.Line, key.Value)
		}
		if key.Tag == "!!merge" {
			mergeKey = key
		}
		r.bytes += len(key.Value)
		value, err := r.value(n.Content[i+1], depth)
		if err != nil {
			return nil, err
		}
		fields[key.Value] = value
	}
	if mergeKey != nil {
		return r.merge(fields, mergeKey)
	}
	return fields, nil
}

// merge replaces the key << with the fields of the mappings that it names. Own fields win, then earlier mappings.
func (r *yamlReader) merge(fields map[string]any, key *yaml.Node) (map[string]any, error) {
	bases, isList := fields[key.Value].([]any)
	if !isList {
		bases = []any{fields[key.Value]}
	}
	delete(fields, key.Value)
	for _, base := range bases {
		defaults, ok := base.(map[string]any)
		if !ok {
			return nil, fmt.Errorf("line %d: << needs a mapping or a list of mappings", key.Line)
		}
		r.values += len(defaults)
		if r.values > maxYAMLValues {
			return nil, errTooManyValues
		}
		for name, value := range defaults {
			if _, set := fields[name]; !set {
				fields[name] = value
			}
		}
	}
	return fields, nil
}
