package discovery

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// csvColumns returns the field of each column. A first row without an address is a header.
func (r *listReader) csvColumns(cells []string) (columns []string, isHeader bool, err error) {
	isHeader = r.items == 0 && !slices.ContainsFunc(cells, isAddr)
	if isHeader {
		columns, err = parseHeader(cells)
	} else {
		columns, err = guessColumns(cells)
	}
	return columns, isHeader, err
}

// readRow reads the server in a row of a CSV file.
func (r *listReader) readRow(line int, columns, cells []string) error {
	r.items++
	entry, err := parseRow(columns, cells)
	return r.add("line "+strconv.Itoa(line), entry, err)
}

func isAddr(text string) bool {
	_, err := ParseAddr(text)
	return err == nil
}

// These fields exist only as columns.
const (
	// fieldComment is for people, and is ignored.
	fieldComment field = "comment"

	// fieldHost is the address, or the name if another column has the address.
	fieldHost field = "host"
)

// headings maps the headings of columns, in lower case and without separators, to their fields.
var headings = map[string]field{
	"":            "",
	"addr":        fieldAddr,
	"address":     fieldAddr,
	"ip":          fieldAddr,
	"ipaddress":   fieldAddr,
	"host":        fieldHost,
	"server":      fieldHost,
	"port":        fieldPort,
	"weight":      fieldWeight,
	"name":        fieldName,
	"hostname":    fieldName,
	"tags":        fieldTags,
	"state":       fieldState,
	"comment":     fieldComment,
	"comments":    fieldComment,
	"description": fieldComment,
	"note":        fieldComment,
	"notes":       fieldComment,
	"remarks":     fieldComment,
}

// parseHeader returns the field of each column, or "" if it has no heading.
func parseHeader(cells []string) ([]field, error) {
	var columns []field
	for _, cell := range cells {
		column, err := parseHeading(cell)
		if err != nil {
			return nil, err
		}
		mayRepeat := column == "" || column == fieldComment
		if !mayRepeat && slices.Contains(columns, column) {
			return nil, fmt.Errorf("two columns have the %s", column)
		}
		columns = append(columns, column)
	}

	hasAddr := slices.Contains(columns, fieldAddr)
	hostAt := slices.Index(columns, fieldHost)
	switch {
	case hostAt >= 0 && hasAddr:
		columns[hostAt] = fieldName
	case hostAt >= 0:
		columns[hostAt] = fieldAddr
	case !hasAddr:
		return nil, errors.New("want a column addr")
	}
	return columns, nil
}

var withoutSeparators = strings.NewReplacer(" ", "", "_", "", "-", "")

func parseHeading(cell string) (field, error) {
	if strings.HasPrefix(cell, "#") {
		return fieldComment, nil
	}
	column, isKnown := headings[withoutSeparators.Replace(strings.ToLower(cell))]
	if !isKnown {
		return "", fmt.Errorf("%.60q is neither an IP address nor one of the columns addr, port, weight, name, tags, "+
			"state and comment; write # before a title, or the heading of a column of your own", cell)
	}
	return column, nil
}

func parseRow(columns []field, cells []string) (Entry, error) {
	object := map[field]any{}
	for i, cell := range cells {
		column := columns[i]
		switch {
		case object[column] != nil:
			return Entry{}, fmt.Errorf("cannot tell what %.60q is: "+
				"name each column in the first line, as in addr,port,weight,name", cell)
		case column == fieldTags:
			object[column] = splitTags(cell)
		case column != fieldComment:
			object[column] = cell
		}
	}
	return parseObject(object)
}

// splitTags splits a cell such as "zone=a tier=1 canary". A cell has no types, so a value that is written as an
// integer becomes one.
func splitTags(cell string) map[string]any {
	tags := map[string]any{}
	for word := range strings.FieldsSeq(strings.ReplaceAll(cell, ",", " ")) {
		name, value, hasValue := strings.Cut(word, "=")
		n, _ := strconv.Atoi(value)
		switch {
		case !hasValue:
			tags[name] = true
		case strconv.Itoa(n) == value:
			tags[name] = n
		default:
			tags[name] = value
		}
	}
	return tags
}

// minGuessedPort is the least number that is taken for a port where it could be a weight.
const minGuessedPort = 21

// guessColumns returns the fields of a row in a table without a header. The numbers after the address are its port,
// if it has none, and the weight. Anything but a number is the name.
func guessColumns(cells []string) ([]field, error) {
	addrAt := slices.IndexFunc(cells, isAddr)
	if addrAt < 0 {
		return nil, fmt.Errorf("want an address, got %.60q; "+
			"for host names, name the columns in the first line, as in addr,port", cells[0])
	}
	numbers := []field{fieldPort, fieldWeight}
	if _, err := netip.ParseAddrPort(cells[addrAt]); err == nil {
		numbers = []field{fieldWeight}
	}

	columns := make([]field, len(cells))
	for i, cell := range cells {
		second := otherAddrIn(cell, cells[addrAt])
		isNumeric := strings.Trim(cell, "0123456789.,+-% ") == ""
		switch {
		case i == addrAt:
			columns[i] = fieldAddr
		case second != "":
			return nil, fmt.Errorf("%s is a second address: write each server on a line of its own, "+
				"or name the columns in the first line, as in addr,name", second)
		case !isNumeric:
			columns[i] = fieldName
		case i > addrAt && len(numbers) > 0:
			columns[i] = numbers[0]
			numbers = numbers[1:]
		}
		if columns[i] == fieldPort && looksLikeWeight(cell) {
			return nil, fmt.Errorf("%s may be a port or a weight: "+
				"name the columns in the first line, as in addr,weight", cell)
		}
	}
	return columns, nil
}

// otherAddrIn returns the first word of a cell that is an address other than own, or "".
func otherAddrIn(cell, own string) string {
	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t,;", r) }
	for word := range strings.FieldsFuncSeq(cell, isSeparator) {
		if word != own && isAddr(word) {
			return word
		}
	}
	return ""
}

func looksLikeWeight(cell string) bool {
	n, err := strconv.Atoi(cell)
	return err == nil && n < minGuessedPort
}
