package httpcheck

import (
	"bytes"
	"slices"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// nextLine returns the first line of data without its end, and its size with the end. The size is 0 if the line is
// incomplete.
func nextLine(data []byte) (line []byte, size int) {
	end := bytes.IndexByte(data, '\n')
	if end < 0 {
		return nil, 0
	}
	return bytes.TrimSuffix(data[:end], []byte("\r")), end + 1
}

// nextField is [nextLine] for a header field. A line that begins with a blank continues the field before it (RFC 9112,
// 5.2), so a field is complete only when the line after it has begun.
func nextField(data []byte) (field []byte, size int) {
	field, size = nextLine(data)
	if len(field) == 0 {
		return field, size
	}
	// Without spare capacity, the first append copies the field instead of overwriting data.
	field = slices.Clip(trimBlanks(field))
	hasColon := bytes.IndexByte(field, ':') >= 0
	for size < len(data) {
		isContinued := hasColon && isBlank(data[size])
		if !isContinued {
			return field, size
		}
		continuation, n := nextLine(data[size:])
		if n == 0 {
			break
		}
		field = append(field, ' ')
		field = append(field, bytes.Trim(continuation, blanks)...)
		size += n
	}
	return nil, 0
}

// trimBlanks removes blanks from the end of a line but keeps one character, because an empty line would end the header.
func trimBlanks(line []byte) []byte {
	for len(line) > 1 && isBlank(line[len(line)-1]) {
		line = line[:len(line)-1]
	}
	return line
}

// splitField separates the name of a field from its value. The field must not be empty.
func splitField(field []byte) (name, value []byte, err error) {
	name, value, hasColon := bytes.Cut(field, []byte(":"))
	continuesNothing := isBlank(field[0])
	if continuesNothing || !hasColon || !isFieldName(name) || hasControl(value) {
		return nil, nil, malformedFault("line", field)
	}
	return name, bytes.TrimLeft(value, blanks), nil
}

// validateFields checks the syntax of all fields before the first empty line.
func validateFields(data []byte) error {
	for {
		field, size := nextField(data)
		if len(field) == 0 {
			return nil
		}
		if _, _, err := splitField(field); err != nil {
			return err
		}
		data = data[size:]
	}
}

// malformedFault returns the error for a part of a header that has the wrong syntax.
func malformedFault(part string, text []byte) error {
	return check.Faultf(check.Protocol, "header: malformed %s %s", part, textfmt.Quote(string(text)))
}
