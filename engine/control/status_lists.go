package control

import (
	"cmp"
	"slices"

	"luavs/internal/textfmt"
)

// maxListed is how many names a message lists before it only counts the rest.
const maxListed = 20

// filter returns a new slice with the items for which keep returns true.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// sortedNames returns the distinct names of the items. An empty name becomes "one without a name".
func sortedNames[T any](items []T, nameOf func(T) string) (names []string) {
	for _, item := range items {
		names = append(names, cmp.Or(nameOf(item), "one without a name"))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// listNames formats the distinct names of the items for a message.
func listNames[T any](items []T, nameOf func(T) string) string {
	return shortList(sortedNames(items, nameOf))
}

// shortList joins at most maxListed words with commas, and counts the rest.
func shortList(words []string) string { return textfmt.ShortList(words, maxListed, ", ") }
