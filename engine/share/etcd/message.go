package etcd

import (
	"encoding/binary"
	"iter"
)

// A message is a protocol buffer. Its fields have the numbers of etcd's rpc.proto and kv.proto, and are
// numbers, texts or messages.
type message []byte

// The wire types.
const (
	numberType = 0
	bytesType  = 2
)

func (m message) withNumber(field uint64, n int64) message {
	return binary.AppendUvarint(binary.AppendUvarint(m, field<<3|numberType), uint64(n))
}

func (m message) with(field uint64, value []byte) message {
	return append(binary.AppendUvarint(binary.AppendUvarint(m, field<<3|bytesType), uint64(len(value))), value...)
}

// cut returns the first field and the rest. The field is 0 if m is empty or invalid.
func (m message) cut() (field uint64, value, rest message) {
	tag, size := binary.Uvarint(m)
	m = m[max(size, 0):]
	n, width := binary.Uvarint(m)
	switch {
	case size <= 0 || width <= 0:
	case tag&7 == numberType:
		return tag >> 3, m[:width], m[width:]
	case tag&7 == bytesType && n <= uint64(len(m)-width):
		return tag >> 3, m[width:][:n], m[width:][n:]
	}
	return 0, nil, nil
}

// isValid reports whether m consists of whole fields.
func (m message) isValid() bool {
	for field := uint64(0); len(m) > 0; {
		if field, _, m = m.cut(); field == 0 {
			return false
		}
	}
	return true
}

// all returns the values of a repeated field.
func (m message) all(field uint64) iter.Seq[message] {
	return func(yield func(message) bool) {
		for found, value, rest := m.cut(); found != 0; found, value, rest = rest.cut() {
			if found == field && !yield(value) {
				return
			}
		}
	}
}

func (m message) get(field uint64) message {
	for value := range m.all(field) {
		return value
	}
	return nil
}

func (m message) number(field uint64) int64 {
	n, _ := binary.Uvarint(m.get(field))
	return int64(n)
}

// revision returns the revision in the header of an answer.
func (m message) revision() int64 { return m.get(1).number(3) }
