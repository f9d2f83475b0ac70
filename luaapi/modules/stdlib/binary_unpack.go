package stdlib

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
)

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
