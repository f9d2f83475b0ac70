package source

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"luavs/checks/textfile"
	"luavs/engine"
)

// parseCSV parses a table with a server in each row. A first row without an address names the columns.
func parseCSV(text []byte) ([]engine.Member, error) {
	var columns []string
	all, first := []engine.Member{}, true
	for row, err := range textfile.Rows(text) {
		if err != nil {
			return nil, fmt.Errorf("not valid CSV: %w", err)
		}
		if first && !slices.ContainsFunc(row.Cells, isAddr) {
			columns, err = parseHeader(row.Cells)
		} else {
			var m engine.Member
			m, err = parseRow(columns, row.Cells)
			all = append(all, m)
		}
		if first = false; err != nil {
			return nil, fmt.Errorf("line %d: %w", row.Line, err)
		}
	}
	if first {
		return nil, errors.New("empty; a list without servers is the line addr")
	}
	return all, nil
}

func isAddr(text string) bool {
	_, err := ParseAddr(text)
	return err == nil
}

// comment is the field of columns that are for people.
const comment = "comment"

// parseHeader returns the field of each column, or "" if it has no heading.
func parseHeader(cells []string) (columns []string, err error) {
	fields := map[string]string{
		"": "", "addr": "addr", "address": "addr", "ip": "addr", "ipaddress": "addr", "port": "port", "weight": "weight",
		"name": "name", "hostname": "name", "comment": comment, "note": comment, "notes": comment, "description": comment,
		"comments": comment, "remarks": comment,
		"host": "host", "server": "host",
	}
	plain := strings.NewReplacer(" ", "", "_", "", "-", "")
	for _, cell := range cells {
		field, known := fields[plain.Replace(strings.ToLower(cell))]
		switch {
		case strings.HasPrefix(cell, "#"):
			field = comment
		case !known:
			return nil, fmt.Errorf("%q is neither an address nor one of the columns addr, port, weight, name and comment; write # before a title, or the heading of a column of your own", cell)
		case field != "" && field != comment && slices.Contains(columns, field):
			return nil, fmt.Errorf("two columns have the %s", field)
		}
		columns = append(columns, field)
	}
	if i := slices.Index(columns, "host"); i >= 0 { // people put either there
		if columns[i] = "name"; !slices.Contains(columns, "addr") {
			columns[i] = "addr"
		}
	}
	if !slices.Contains(columns, "addr") {
		return nil, errors.New("want a column addr")
	}
	return columns, nil
}

func parseRow(columns, cells []string) (m engine.Member, err error) {
	if columns == nil {
		if columns, err = guessColumns(cells); err != nil {
			return m, err
		}
	}
	fields := map[string]any{}
	for i, cell := range cells {
		switch {
		case cell == "":
		case i >= len(columns) || columns[i] == "" || fields[columns[i]] != nil:
			return m, fmt.Errorf("cannot tell what %q is: name each column in the first line, as in addr,port,weight,name", cell)
		case columns[i] != comment:
			fields[columns[i]] = cell
		}
	}
	return parseObject(fields)
}

// minGuessedPort is the least number that is taken for a port where it could be a weight.
const minGuessedPort = 21

// guessColumns returns the fields of a row in a table without a header. Numbers behind the address are its
// port, if it has none, and the weight; a text is the name.
func guessColumns(cells []string) ([]string, error) {
	at := max(0, slices.IndexFunc(cells, isAddr))
	numbers := []string{"port", "weight"}
	if _, err := netip.ParseAddrPort(cells[at]); err == nil {
		numbers = numbers[1:]
	}
	columns := make([]string, len(cells))
	for i, cell := range cells {
		switch {
		case i == at:
			columns[i] = "addr"
		case strings.Trim(cell, "0123456789.,+-% ") != "":
			columns[i] = "name"
		case i > at && len(numbers) > 0:
			columns[i], numbers = numbers[0], numbers[1:]
		}
		if n, err := strconv.Atoi(cell); columns[i] == "port" && err == nil && n < minGuessedPort {
			return nil, fmt.Errorf("%s may be a port or a weight: name the columns in the first line, as in addr,weight", cell)
		}
	}
	return columns, nil
}
