package httpcheck

import (
	"bytes"
	"slices"
	"strconv"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A headerParser parses the status line and the header fields of a response line by line, as they arrive (RFC 9112,
// 2.2, 4 and 5). It keeps only the fields that frame or encode the body. Where the RFC leaves room it accepts
// what [http.ReadResponse] accepts.
//
// That function would need no parser of ours, but a quarter more CPU time for each check, and memory for each run.
type headerParser struct {
	// status is 0 until the status line is parsed.
	status   int
	isHTTP10 bool

	// length is the Content-Length, or unknownLength. It was written with lengthDigits digits.
	length       int64
	lengthDigits int

	// codings counts the Transfer-Encoding fields, and isChunked is true if the last one is "chunked".
	codings   int
	isChunked bool

	// trailerError comes from the first invalid Trailer field. It matters only if the body is chunked.
	trailerError error

	// encoding is the first Content-Encoding.
	encoding string
}

const unknownLength = -1

// read parses the complete lines at the start of data, and returns their size. It stops after the empty line that
// completes the header.
func (h *headerParser) read(data []byte) (n int, isComplete bool, err error) {
	if h.status == 0 {
		line, size := nextLine(data)
		if size == 0 {
			return 0, false, nil
		}
		n = size
		if err := h.parseStatusLine(line); err != nil {
			return n, false, err
		}
	}
	for {
		field, size := nextField(data[n:])
		if size == 0 {
			return n, false, nil
		}
		n += size
		if len(field) == 0 {
			return n, true, h.finish()
		}
		if err := h.parseField(field); err != nil {
			return n, false, err
		}
	}
}

// parseStatusLine parses a line such as "HTTP/1.1 200 OK".
func (h *headerParser) parseStatusLine(line []byte) error {
	version, rest, ok := bytes.Cut(line, []byte(" "))
	if !ok {
		return malformedFault("HTTP response", line)
	}
	code, _, _ := bytes.Cut(bytes.TrimLeft(rest, " "), []byte(" "))
	if len(code) != statusDigits || !isDigits(code) {
		return malformedFault("HTTP status code", code)
	}
	if !isHTTPVersion(version) {
		return malformedFault("HTTP version", version)
	}
	if !bytes.HasPrefix(version, []byte("HTTP/1.")) {
		return check.Faultf(check.Protocol, "header: version %s", textfmt.Quote(string(version)))
	}
	status, err := strconv.Atoi(string(code))
	if err != nil || status < minStatus {
		return malformedFault("HTTP status code", code)
	}
	*h = headerParser{status: status, isHTTP10: string(version) == "HTTP/1.0", length: unknownLength}
	return nil
}

// isHTTPVersion reports whether text has the form "HTTP/1.1", with any two digits.
func isHTTPVersion(text []byte) bool {
	number, hasPrefix := bytes.CutPrefix(text, []byte("HTTP/"))
	if !hasPrefix || len(number) != len("1.1") {
		return false
	}
	return isDigit(number[0]) && number[1] == '.' && isDigit(number[2])
}

// parseField parses a field such as "Content-Length: 5".
func (h *headerParser) parseField(field []byte) error {
	name, value, err := splitField(field)
	if err != nil {
		return err
	}
	switch {
	case isNamed(name, "Content-Length"):
		return h.parseContentLength(value)
	case isNamed(name, "Transfer-Encoding"):
		h.codings++
		h.isChunked = bytes.EqualFold(value, []byte("chunked"))
	case isNamed(name, contentEncoding) && h.encoding == "":
		h.encoding = string(value)
	case isNamed(name, "Trailer") && h.trailerError == nil:
		h.trailerError = validateTrailerNames(value)
	}
	return nil
}

// isNamed compares two field names. Most differ in their length, which is the cheapest to compare.
func isNamed(name []byte, want string) bool {
	return len(name) == len(want) && bytes.EqualFold(name, []byte(want))
}

// parseContentLength parses a length. A header may repeat it, but only with the same text.
func (h *headerParser) parseContentLength(value []byte) error {
	value = bytes.TrimRight(value, blanks)
	length, err := strconv.ParseUint(string(value), 10, 63)
	if err != nil {
		return check.Faultf(check.Protocol, "header: bad Content-Length %s", textfmt.Quote(string(value)))
	}
	isRepetition := h.length == int64(length) && h.lengthDigits == len(value)
	if h.length != unknownLength && !isRepetition {
		return check.Faultf(check.Protocol, "header: multiple Content-Length headers, %d and %s", h.length, value)
	}
	h.length = int64(length)
	h.lengthDigits = len(value)
	return nil
}

// validateTrailerNames returns an error if a Trailer field announces one that frames the message (RFC 9110, 6.5.1).
func validateTrailerNames(value []byte) error {
	for name := range bytes.SplitSeq(value, []byte(",")) {
		name = bytes.Trim(name, blanks)
		for _, forbidden := range []string{"Transfer-Encoding", "Trailer", "Content-Length"} {
			if bytes.EqualFold(name, []byte(forbidden)) {
				return check.Faultf(check.Protocol, "header: bad trailer %s", forbidden)
			}
		}
	}
	return nil
}

// finish settles the transfer coding once all fields are known. HTTP/1.0 has none, whatever they say.
func (h *headerParser) finish() error {
	if h.codings == 0 || h.isHTTP10 {
		h.isChunked = false
		return nil
	}
	if h.codings > 1 || !h.isChunked {
		return check.Faultf(check.Protocol, "header: a transfer encoding other than chunked")
	}
	return h.trailerError
}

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
