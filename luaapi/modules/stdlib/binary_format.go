package stdlib

import (
	"encoding/binary"
	"fmt"
)

// The files binary*.go encode numbers and strings in binary formats, and decode them. A format uses the letters of
// string.pack in Lua 5.3, without alignment (! and X) and without sizes that depend on the machine (h, l, j, n and T,
// and i, I and s without a number).
//
// Numbers are float64, and strings are string.

// Limits of a format.
const (
	maxFormat = 256     // length of a format in bytes
	maxText   = 1 << 16 // size of a string of fixed size in bytes
)

// An binaryItem describes the format of one value, or padding.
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
