package control

import (
	"slices"
)

// filter returns a new slice with the items for which keep returns true.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}
