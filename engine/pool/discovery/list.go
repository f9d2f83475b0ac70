package discovery

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"luavs/internal/files/textfile"
	"luavs/internal/jsonscan"
)

// These are the limits of a list. 10,000 servers with names fit.
const (
	// maxSize and maxCSVLine are in bytes.
	maxSize    = 2 << 20
	maxCSVLine = 64 << 10

	// maxJSONValues exists because a few bytes of text can take hundreds in memory.
	maxJSONValues = 1 << 18
)

// readLimited reads a list of at most maxSize bytes.
func readLimited(r io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, maxSize+1))
	if err == nil && len(text) > maxSize {
		err = fmt.Errorf("larger than %d bytes", maxSize)
	}
	return text, err
}

// A listReader collects the entries of a list, which may come in several texts. Its methods skip an invalid
// entry, and return an error if the text as a whole is invalid.
type listReader struct {
	Entries
	selection Selection

	// items counts the items so far, whether they were selected or not.
	items int

	// hasGroups is true for a list of Prometheus's target groups.
	hasGroups bool
}

// read reads a text in the format that the extension of a file name stands for.
func (r *listReader) read(name string, text []byte) error {
	reader := textfile.Reader{
		JSON:       r.readJSON,
		YAML:       r.readValue,
		Columns:    r.csvColumns,
		Record:     r.readRow,
		MaxCSVLine: maxCSVLine,
	}
	return reader.Read(name, text)
}

// add adds an entry if it is selected, or skips it if err is not nil.
func (r *listReader) add(place string, e Entry, err error) error {
	switch {
	case err != nil:
		r.Skip(place, err)
	case r.selection.matches(e.Tags.Values()):
		r.List = append(r.List, r.selection.withPort(e))
	}
	return r.checkLength()
}

func (r *listReader) readJSON(text []byte) error {
	value, err := decodeJSON(text)
	if err != nil {
		return err
	}
	return r.readValue(value)
}

func decodeJSON(text []byte) (any, error) {
	values := 0
	for _, indicator := range []string{",", "[", "{"} {
		values += bytes.Count(text, []byte(indicator))
	}
	if values > maxJSONValues {
		return nil, fmt.Errorf("more than %d values", maxJSONValues)
	}
	var value any
	if err := json.Unmarshal(text, &value); err != nil {
		return nil, fmt.Errorf("not valid JSON: %w", err)
	}
	if err := refuseRepeatedNames(&jsonscan.Scanner{Text: string(text)}); err != nil {
		return nil, err
	}
	return value, nil
}

// refuseRepeatedNames reads one value, which must be valid. Package encoding/json silently keeps the last of two names.
func refuseRepeatedNames(s *jsonscan.Scanner) error {
	switch s.Token() {
	case "[":
		return refuseRepeatsInList(s)
	case "{":
		return refuseRepeatsInObject(s)
	}
	return nil
}

func refuseRepeatsInList(s *jsonscan.Scanner) error {
	for !s.Accept(']') {
		if err := refuseRepeatedNames(s); err != nil {
			return err
		}
		s.Accept(',')
	}
	return nil
}

func refuseRepeatsInObject(s *jsonscan.Scanner) error {
	seen := map[string]bool{}
	for !s.Accept('}') {
		name := jsonscan.Unquote(s.Token())
		if seen[name] {
			line := 1 + strings.Count(s.Text[:s.Offset], "\n")
			return fmt.Errorf("line %d: the name %.60q is repeated in one object; "+
				"remove one, or give each server its own object", line, name)
		}
		seen[name] = true
		s.Accept(':')
		if err := refuseRepeatedNames(s); err != nil {
			return err
		}
		s.Accept(',')
	}
	return nil
}

// readValue reads a list, or an object with the list in its only field, servers.
func (r *listReader) readValue(value any) error {
	if object, ok := value.(map[string]any); ok {
		list, hasServers := object["servers"]
		if !hasServers || len(object) > 1 {
			return errors.New(`want a list of servers, or an object with it as its one field "servers"`)
		}
		value = list
	}
	items, ok := value.([]any)
	if !ok {
		return errors.New(`want a list of servers such as ["192.168.0.1:80", {"addr": "192.168.0.2:80", "weight": 3}]`)
	}
	for _, item := range items {
		if err := r.readItem(item); err != nil {
			return err
		}
	}
	return nil
}

func (r *listReader) readItem(item any) error {
	r.items++
	place := "entry " + strconv.Itoa(r.items)
	if group, ok := asGroup(item); ok {
		return r.readGroup(place, group)
	}
	e, err := parseItem(item)
	return r.add(place, e, err)
}
