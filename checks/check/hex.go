package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"luavs/internal/textfmt"
)

const (
	wildcardDigit = '.'
	notFound      = -1
)

// A Hex is a sequence of bytes to search for, in which digits may be wildcards. The zero Hex is found everywhere.
type Hex struct {
	first hexSequence

	// others are the sequences that [Hex.And] has added. They must be found too, in any order.
	others []hexSequence
}

// ParseHex reads hexadecimal digits, two to a byte, such as "00ff". A dot stands for any digit. Spaces between bytes do
// not count.
func ParseHex(text string) (Hex, error) {
	var sequence hexSequence
	for _, digits := range strings.Fields(strings.ToLower(text)) {
		if err := sequence.add(digits); err != nil {
			return Hex{}, err
		}
	}
	if sequence.text == "" {
		return Hex{}, errors.New("no bytes: want hexadecimal digits such as 0d0a")
	}
	return Hex{first: sequence}, nil
}

// And returns a Hex that is found in data that contains both h and other, in any order.
func (h Hex) And(other Hex) Hex {
	h.others = slices.Concat(h.others, other.sequences())
	return h
}

func (h Hex) sequences() []hexSequence { return append([]hexSequence{h.first}, h.others...) }

// Bytes returns the bytes of the first sequence. It reports false if that has a wildcard.
func (h Hex) Bytes() ([]byte, bool) {
	hasWildcard := strings.ContainsRune(h.first.text, wildcardDigit)
	return h.first.value, !hasWildcard
}

// String returns the digits in lower case and without spaces. Commas separate the sequences of [Hex.And].
func (h Hex) String() string {
	text := h.first.text
	for _, other := range h.others {
		text += "," + other.text
	}
	return text
}

// End returns the length of the shortest prefix of data that contains every sequence, or -1 if data lacks one.
func (h Hex) End(data []byte) int {
	latest := h.first.end(data)
	for _, other := range h.others {
		end := other.end(data)
		if latest == notFound || end == notFound {
			return notFound
		}
		latest = max(latest, end)
	}
	return latest
}

// missingIn returns the text of each sequence that data does not contain.
func (h Hex) missingIn(data []byte) []string {
	var missing []string
	for _, sequence := range h.sequences() {
		if sequence.end(data) == notFound {
			missing = append(missing, sequence.text)
		}
	}
	return missing
}

// A hexSequence is a pattern for consecutive bytes.
type hexSequence struct {
	text string

	// A byte b matches position i if b&mask[i] equals value[i]. The bits of a wildcard are zero in both.
	value []byte
	mask  []byte
}

// add appends the bytes that a string of lower-case digits stands for.
func (s *hexSequence) add(digits string) error {
	if len(digits)%2 != 0 {
		return fmt.Errorf("%s: want two digits for each byte", textfmt.Quote(digits))
	}
	for pair := range slices.Chunk([]byte(digits), 2) {
		high, highMask, isHighValid := parseHexDigit(pair[0])
		low, lowMask, isLowValid := parseHexDigit(pair[1])
		if !isHighValid || !isLowValid {
			return fmt.Errorf("%q is not a byte: want two of 0-9, a-f and . for any", pair)
		}
		s.value = append(s.value, high<<4|low)
		s.mask = append(s.mask, highMask<<4|lowMask)
	}
	s.text += digits
	return nil
}

// parseHexDigit returns the four bits of a digit, and a mask of those that must match.
func parseHexDigit(digit byte) (value, mask byte, ok bool) {
	if digit == wildcardDigit {
		return 0, 0, true
	}
	index := strings.IndexByte("0123456789abcdef", digit)
	return byte(index), 0b1111, index >= 0
}

// end returns the offset just after the first match in data, or notFound.
func (s hexSequence) end(data []byte) int {
	for start := 0; start+len(s.value) <= len(data); start++ {
		if s.isPrefixOf(data[start:]) {
			return start + len(s.value)
		}
	}
	return notFound
}

// isPrefixOf reports whether data, which must be at least as long as the sequence, begins with a match.
func (s hexSequence) isPrefixOf(data []byte) bool {
	for i, want := range s.value {
		if data[i]&s.mask[i] != want {
			return false
		}
	}
	return true
}
