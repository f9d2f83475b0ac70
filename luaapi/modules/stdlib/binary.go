package stdlib

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
)

// This file encodes numbers and strings in binary formats, and decodes them. A format uses the letters of
// string.pack in Lua 5.3, without alignment (! and X) and without sizes that depend on the machine (h, l, j, n and T,
// and i, I and s without a number).
//
// Numbers are float64, and strings are string.

// Limits of a format.
const (
	maxFormat = 256     // length of a format in bytes
	maxText   = 1 << 16 // size of a string of fixed size in bytes
)

// A binaryItem describes the format of one value, or padding.
type binaryItem struct {
	letter byte // one of i I f d s z c x
	size   int  // bytes of the number, of the string's length, or of the string
	order  binary.ByteOrder
}

// parseBinaryFormat parses a format: letters, some of them followed by a size, with optional spaces between
// them. Numbers are little-endian, unless > comes before them.
//
//	>  <         big-endian, little-endian for the following items
//	b  B         signed and unsigned byte
//	i1 ... i8    signed integer of 1 to 8 bytes
//	I1 ... I8    unsigned integer
//	f  d         IEEE 754 number of 4 and 8 bytes
//	s1 ... s8    string after its length, which has 1 to 8 bytes
//	z            string that ends with a zero byte
//	cN           string of N bytes, padded with zeros; N is 1 to 65536
//	xN           N zero bytes without a value; x means one
func parseBinaryFormat(format string) ([]binaryItem, error) {
	if len(format) > maxFormat {
		return nil, fmt.Errorf("a format of %d bytes; the limit is %d", len(format), maxFormat)
	}
	var items []binaryItem
	var order binary.ByteOrder = binary.LittleEndian
	for i := 0; i < len(format); {
		letter := format[i]
		size, end := number(format, i+1)
		switch letter {
		case ' ':
		case '<':
			order = binary.LittleEndian
		case '>':
			order = binary.BigEndian
		default:
			item, err := newItem(letter, size)
			if err != nil {
				return nil, err
			}
			item.order = order
			items = append(items, item)
			i = end
			continue
		}
		i++
	}
	return items, nil
}

// number parses the digits from i on. n is -1 if there are none.
func number(format string, i int) (n, end int) {
	n = -1
	for end = i; end < len(format) && '0' <= format[end] && format[end] <= '9'; end++ {
		n = min(max(n, 0)*10+int(format[end]-'0'), maxText+1)
	}
	return n, end
}

// fixedSizeItem returns the item for a letter that takes no size.
func fixedSizeItem(letter byte) (item binaryItem, ok bool) {
	switch letter {
	case 'b':
		return binaryItem{letter: 'i', size: 1}, true
	case 'B':
		return binaryItem{letter: 'I', size: 1}, true
	case 'f':
		return binaryItem{letter: 'f', size: 4}, true
	case 'd':
		return binaryItem{letter: 'd', size: 8}, true
	case 'z':
		return binaryItem{letter: 'z'}, true
	}
	return binaryItem{}, false
}

// maxSizeOf returns the largest size for a letter, or 0 if it takes no size.
func maxSizeOf(letter byte) int {
	switch letter {
	case 'i', 'I', 's':
		return 8
	case 'c', 'x':
		return maxText
	}
	return 0
}

// newItem returns the item for a letter and its size, which is -1 if there is none.
func newItem(letter byte, size int) (binaryItem, error) {
	most := maxSizeOf(letter)
	if letter == 'x' && size < 0 {
		size = 1
	}
	item, ok := fixedSizeItem(letter)
	isSizeValid := 1 <= size && size <= most
	switch {
	case most > 0 && !isSizeValid:
		return binaryItem{}, fmt.Errorf("format: want a size from 1 to %d after %q", most, letter)
	case most > 0:
		return binaryItem{letter: letter, size: size}, nil
	case !ok:
		return binaryItem{}, fmt.Errorf("format: unknown letter %q; want one of b B i I f d s z c x < >", letter)
	case size >= 0:
		return binaryItem{}, fmt.Errorf("format: %q takes no size", letter)
	}
	return item, nil
}

// maxExactBinary is the limit up to which a float64 represents every integer exactly.
const maxExactBinary = 1 << 53

// packBinary encodes values, each a float64 or a string, by a format. The result may have up to limit
// bytes.
func packBinary(items []binaryItem, values []any, limit int) ([]byte, error) {
	var data []byte
	n := 0
	for _, item := range items {
		if item.letter == 'x' {
			data = append(data, make([]byte, item.size)...)
			continue
		}
		if n == len(values) {
			return nil, fmt.Errorf("value %d is missing", n+1)
		}
		var err error
		data, err = item.pack(data, values[n])
		if err != nil {
			return nil, fmt.Errorf("value %d: %w", n+1, err)
		}
		n++
		if len(data) > limit {
			return nil, fmt.Errorf("the result is longer than %d bytes", limit)
		}
	}
	if n < len(values) {
		return nil, fmt.Errorf("got %d values, want %d for this format", len(values), n)
	}
	return data, nil
}

func (it binaryItem) pack(data []byte, value any) ([]byte, error) {
	text, isText := value.(string)
	number, _ := value.(float64)
	switch textual := strings.IndexByte("szc", it.letter) >= 0; {
	case textual && !isText:
		return nil, errors.New("want a string, got a number")
	case !textual && isText:
		return nil, errors.New("want a number, got a string")
	}
	switch it.letter {
	case 'f':
		return it.append(data, uint64(math.Float32bits(float32(number)))), nil
	case 'd':
		return it.append(data, math.Float64bits(number)), nil
	case 'i', 'I':
		return it.packWhole(data, number)
	}
	return it.packText(data, text)
}

func (it binaryItem) packWhole(data []byte, n float64) ([]byte, error) {
	low, high := it.bounds()
	if n != math.Trunc(n) || n < low || n > high {
		return nil, fmt.Errorf("want an integer from %.0f to %.0f, got %v", low, high, n)
	}
	return it.append(data, uint64(int64(n))), nil
}

// bounds returns the range of integers that fit the size and that Lua represents exactly.
func (it binaryItem) bounds() (low, high float64) {
	bits := float64(8 * it.size)
	if it.letter == 'I' {
		return 0, min(math.Exp2(bits)-1, maxExactBinary)
	}
	return max(-math.Exp2(bits-1), -maxExactBinary), min(math.Exp2(bits-1)-1, maxExactBinary)
}

func (it binaryItem) packText(data []byte, text string) ([]byte, error) {
	switch it.letter {
	case 'z':
		if strings.IndexByte(text, 0) >= 0 {
			return nil, errors.New("the string contains a zero byte, which would end it")
		}
		return append(append(data, text...), 0), nil
	case 's':
		if it.size < 8 && len(text) >= 1<<(8*it.size) {
			return nil, fmt.Errorf("a string of %d bytes: its length does not fit in %d bytes", len(text), it.size)
		}
		return append(it.append(data, uint64(len(text))), text...), nil
	}
	if len(text) > it.size {
		return nil, fmt.Errorf("a string of %d bytes does not fit in %d", len(text), it.size)
	}
	return append(append(data, text...), make([]byte, it.size-len(text))...), nil
}

// append appends the low bytes of n in the item's byte order.
func (it binaryItem) append(data []byte, n uint64) []byte {
	var all [8]byte
	if it.order == binary.BigEndian {
		binary.BigEndian.PutUint64(all[:], n)
		return append(data, all[8-it.size:]...)
	}
	binary.LittleEndian.PutUint64(all[:], n)
	return append(data, all[:it.size]...)
}

// unpackBinary decodes values by a format, starting at offset from. It returns the values and the
// offset after them. It is an error if data is too short or has an integer that Lua cannot
// represent exactly.
func unpackBinary(items []binaryItem, data string, from int) (values []any, next int, err error) {
	next = from
	for _, item := range items {
		value, size, err := item.unpack(data[next:])
		if err != nil {
			return nil, 0, fmt.Errorf("byte %d: %w", next+1, err)
		}
		if value != nil {
			values = append(values, value)
		}
		next += size
	}
	return values, next, nil
}

// unpack decodes one value and returns its size in bytes. The value of padding is nil.
func (it binaryItem) unpack(data string) (value any, size int, err error) {
	if it.letter == 'z' {
		end := strings.IndexByte(data, 0)
		if end < 0 {
			return nil, 0, fmt.Errorf("the string is not terminated within %d bytes", len(data))
		}
		return data[:end], end + 1, nil
	}
	if len(data) < it.size {
		return nil, 0, fmt.Errorf("%d bytes are left, want %d", len(data), it.size)
	}
	switch it.letter {
	case 'x':
		return nil, it.size, nil
	case 'c':
		return data[:it.size], it.size, nil
	case 's':
		return it.unpackText(data)
	}
	value, err = it.number(data[:it.size])
	return value, it.size, err
}

func (it binaryItem) unpackText(data string) (any, int, error) {
	length := it.read(data[:it.size])
	if rest := uint64(len(data) - it.size); length > rest {
		return nil, 0, fmt.Errorf("a string of %d bytes, and %d are left", length, rest)
	}
	size := it.size + int(length)
	return data[it.size:size], size, nil
}

func (it binaryItem) number(data string) (any, error) {
	n := it.read(data)
	switch it.letter {
	case 'f':
		return float64(math.Float32frombits(uint32(n))), nil
	case 'd':
		return math.Float64frombits(n), nil
	case 'I':
		if n > maxExactBinary {
			return nil, fmt.Errorf("the number %d is too large", n)
		}
		return float64(n), nil
	}
	unused := 64 - 8*it.size
	signed := int64(n<<unused) >> unused
	if signed > maxExactBinary || signed < -maxExactBinary {
		return nil, fmt.Errorf("the number %d is too large", signed)
	}
	return float64(signed), nil
}

// read returns the bytes as an unsigned number.
func (it binaryItem) read(data string) uint64 {
	var all [8]byte
	if it.order == binary.BigEndian {
		copy(all[8-len(data):], data)
		return binary.BigEndian.Uint64(all[:])
	}
	copy(all[:], data)
	return binary.LittleEndian.Uint64(all[:])
}
