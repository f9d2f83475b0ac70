package ldirectord

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A realLine is the value of "real = ...".
type realLine struct {
	ipvs.Destination // without its address
	address          string
	request, receive string
	skipped          []string // text between the parts
}

// The parts of a line, in their order. All but the first are optional, and have the text before them as their first group.
var (
	addressAndMethod = regexp.MustCompile(`^(\S+)\s+(\w+)`)
	weightPart       = regexp.MustCompile(`^([^"]*?)\s+(\d{1,9})`)
	requestPart      = regexp.MustCompile(`^(.*?)\s+"(.*)"[, ]\s*"(.*)"`)
	lowerPart        = regexp.MustCompile(`^(.*?)\s+l:(\d{1,9})`)
	upperPart        = regexp.MustCompile(`^(.*?)\s+u:(\d{1,9})`)

	errRealLine = errors.New(`expected ADDRESS[->ADDRESS][:PORT] gate|masq|ipip [WEIGHT] ["REQUEST", "RECEIVE"] [l:N] [u:N]`)
)

// parseReal reads a line as ldirectord does. That searches for each part and skips what comes before it, so
// "gate -w 3" has weight 3. Only text after the last part is an error.
func parseReal(text string) (r realLine, err error) {
	head := addressAndMethod.FindStringSubmatch(text)
	if head == nil {
		return r, errRealLine
	}
	rest := text[len(head[0]):]
	take := func(part *regexp.Regexp) []string {
		m := part.FindStringSubmatch(rest)
		if m == nil {
			return nil
		}
		rest = rest[len(m[0]):]
		r.skipped = append(r.skipped, strings.Fields(m[1])...)
		return m[2:]
	}
	number := func(part *regexp.Regexp, otherwise int) int {
		digits := take(part)
		if digits == nil {
			return otherwise
		}
		n, _ := strconv.Atoi(digits[0]) // the expressions allow only short numbers
		return n
	}
	r.address, r.Weight = head[1], number(weightPart, 1)
	if texts := take(requestPart); texts != nil {
		r.request, r.receive = texts[0], texts[1]
	}
	r.LowerThreshold = uint32(number(lowerPart, 0))
	r.UpperThreshold = uint32(number(upperPart, 0))
	if strings.TrimSpace(rest) != "" {
		return r, errRealLine
	}
	r.Forward, err = forwardMethod(head[2])
	return r, err
}
