package ipvs

import (
	"errors"
	"fmt"
	"slices"
)

// errInterrupted means that the table changed during a dump.
var errInterrupted = errors.New("the table changed while it was read")

// dumpAttempts is how often a list is read at most until it is consistent.
const dumpAttempts = 5

// minListCapacity is the number of entries for which a new buffer has room.
const minListCapacity = 8

// A query is a request for a list, and how to read the answer.
type query[T any] struct {
	cmd     uint8
	attrs   []byte
	decode  func([]byte) (T, error)
	compare func(a, b T) int // by key
	buffer  *[]T             // reused for each list
}

// listOnce reads a list once and returns it sorted by key, without duplicates, in
// the query's buffer.
//
// The kernel fills one datagram without letting others change the table, but
// finds the start of the next one by counting entries. A list of several
// datagrams may therefore lack entries, and nothing in the answer shows it:
// consistent is false then. A list that repeats an entry has certainly shifted,
// and is read again, because the next one might lack the same entries and confirm it.
func listOnce[T any](c *Client, op string, q query[T]) (list []T, consistent bool, err error) {
	for range dumpAttempts {
		list = (*q.buffer)[:0]
		err = c.call(op, q.cmd, flagDump, q.attrs, func(body []byte) error {
			v, err := q.decode(body)
			if len(list) == cap(list) {
				// Doubling takes fewer allocations than append, which grows a long list by a quarter.
				list = slices.Grow(list, max(minListCapacity, len(list)))
			}
			list = append(list, v)
			return err
		})
		*q.buffer = list
		slices.SortFunc(list, q.compare)
		list = slices.CompactFunc(list, func(a, b T) bool { return q.compare(a, b) == 0 })
		hasShifted := err == nil && c.dataDatagrams > 1 && len(list) < len(*q.buffer)
		if !hasShifted && !errors.Is(err, errInterrupted) {
			break
		}
	}
	if err != nil {
		return nil, false, err
	}
	return list, c.dataDatagrams <= 1, nil
}

// listStable reads a list, again and again if it is not consistent, until two
// reads in a row have the same keys.
func listStable[T any](c *Client, op string, q query[T]) ([]T, error) {
	var before []T
	for attempt := range dumpAttempts {
		list, consistent, err := listOnce(c, op, q)
		if err != nil {
			return nil, err
		}
		if attempt > 0 && sameKeys(before, list, q.compare) {
			copy(before, list)
			return before, nil
		}
		before = slices.Clone(list)
		if consistent {
			return before, nil
		}
	}
	return nil, fmt.Errorf("%s: %w", op, errInterrupted)
}

func sameKeys[T any](a, b []T, compare func(a, b T) int) bool {
	return slices.EqualFunc(a, b, func(a, b T) bool { return compare(a, b) == 0 })
}
