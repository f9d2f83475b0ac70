package discovery

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"luavs/internal/files/textfile"
)

// A field is the name of a property of an entry.
type field = string

const (
	fieldAddr   field = "addr"
	fieldPort   field = "port"
	fieldWeight field = "weight"
	fieldName   field = "name"
	fieldTags   field = "tags"
	fieldState  field = "state"
)

// An optionalField says how to read a field other than the address.
type optionalField struct {
	name field
	read func(e *Entry, value any) error
}

var optionalFields = []optionalField{
	{fieldPort, (*Entry).readPort},
	{fieldWeight, (*Entry).readWeight},
	{fieldName, (*Entry).readName},
	{fieldState, (*Entry).readState},
	{fieldTags, (*Entry).readTags},
}

// parseItem parses an item of a list, which is an address or an object.
func parseItem(item any) (Entry, error) {
	switch item := item.(type) {
	case string:
		return ParseEntry(item)
	case map[string]any:
		return parseObject(item)
	}
	return Entry{}, fmt.Errorf(`want "192.168.0.1:80" or {"addr": "192.168.0.1:80"}, got %s`, show(item))
}

// parseObject parses a server with fields. An empty field counts as absent.
func parseObject(object map[field]any) (Entry, error) {
	if err := checkFieldNames(object); err != nil {
		return Entry{}, err
	}
	addr, _ := object[fieldAddr].(string)
	if addr == "" {
		return Entry{}, errors.New(`want a field addr such as "192.168.0.1:80"`)
	}
	entry, err := ParseEntry(addr)
	if err != nil {
		return Entry{}, err
	}
	for _, f := range optionalFields {
		value := object[f.name]
		if value == nil || value == "" {
			continue
		}
		if err := f.read(&entry, value); err != nil {
			return Entry{}, fmt.Errorf("field %s: %w", f.name, err)
		}
	}
	return entry, nil
}

// checkFieldNames reports the first unknown field in alphabetical order, so that the error is the same in each run.
func checkFieldNames(object map[field]any) error {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		isOptional := slices.ContainsFunc(optionalFields, func(f optionalField) bool { return f.name == name })
		if name != fieldAddr && !isOptional {
			return fmt.Errorf("unknown field %.60q; there are addr, port, weight, name, tags and state", name)
		}
	}
	return nil
}

func (e *Entry) readPort(value any) error {
	port, ok := integerUpTo(math.MaxUint16, value)
	if !ok || e.Addr.Port() != 0 {
		return fmt.Errorf("want a port from 1 to 65535 of an address that has none, got %s", show(value))
	}
	e.SetPort(uint16(port))
	return nil
}

func (e *Entry) readWeight(value any) error {
	weight, ok := integerUpTo(math.MaxInt32, value)
	if !ok {
		return fmt.Errorf("want an integer from 0 to %d, got %s", math.MaxInt32, show(value))
	}
	e.Weight = weight
	return nil
}

func (e *Entry) readName(value any) (err error) {
	e.Name, err = asString(value)
	return err
}

func (e *Entry) readState(value any) error {
	text, err := asString(value)
	if err != nil {
		return err
	}
	e.AdminState, err = ParseState(text)
	return err
}

func (e *Entry) readTags(value any) (err error) {
	e.Tags, err = ParseTags(value)
	return err
}

func asString(value any) (string, error) {
	text, ok := value.(string)
	if !ok {
		return "", fmt.Errorf("want a string, got %s", show(value))
	}
	return text, nil
}

// integerUpTo converts a number, which may be quoted. It reports false unless that is an integer from 0 to limit.
func integerUpTo(limit int, value any) (int, bool) {
	n := 0
	isInteger := false
	switch value := value.(type) {
	case int:
		n = value
		isInteger = true
	case float64:
		n = int(value)
		isInteger = float64(n) == value
	case string:
		n, isInteger = textfile.Integer(value)
	}
	return n, isInteger && 0 <= n && n <= limit
}
