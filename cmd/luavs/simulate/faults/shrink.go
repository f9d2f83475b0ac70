package faults

import "slices"

// This file makes a failing sequence of steps as short as it can, so that a person can understand the failure.

// Shrink returns a part of items, in their order, that still fails, and from which no single item can be left out. The
// caller knows that items fails as a whole. The argument is not changed.
//
// It tries to leave out long runs first, because few items of a random sequence matter.
func Shrink[T any](items []T, fails func([]T) bool) []T {
	for size := (len(items) + 1) / 2; size > 1; size = (size + 1) / 2 {
		items = withoutRuns(items, size, fails)
	}

	// Leaving out one item can make an earlier one needless.
	for {
		shorter := withoutRuns(items, 1, fails)
		if len(shorter) == len(items) {
			return items
		}
		items = shorter
	}
}

// withoutRuns leaves out each run of size items that the failure does not need.
func withoutRuns[T any](items []T, size int, fails func([]T) bool) []T {
	for start := 0; start < len(items); {
		end := min(start+size, len(items))
		candidate := slices.Concat(items[:start], items[end:])
		if fails(candidate) {
			items = candidate
		} else {
			start = end
		}
	}
	return items
}
