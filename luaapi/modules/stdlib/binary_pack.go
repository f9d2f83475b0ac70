package stdlib

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
)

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
