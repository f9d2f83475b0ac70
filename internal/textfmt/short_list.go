package textfmt

import (
	"fmt"
	"strings"
)

// ShortList joins the first limit items for a message, and counts the rest: "a, b and 3 more". Only a comma is
// dropped before the count. Other separators stay, because they part whole sentences: "a; b; and 3 more".
// The limit is at least 1.
func ShortList[T any](items []T, limit int, separator string) string {
	var shown []string
	for _, item := range items[:min(len(items), limit)] {
		shown = append(shown, fmt.Sprint(item))
	}
	text := strings.Join(shown, separator)
	if len(items) <= limit {
		return text
	}
	return text + strings.TrimPrefix(separator, ",") + AndMore(len(items)-limit)
}

// AndMore ends a list from which n items were left out. It is for lists that [ShortList] cannot write, such as
// those with a line for each item.
func AndMore(n int) string { return fmt.Sprintf("and %d more", n) }

// Count returns "1 word" or "N words".
func Count(n int, word string) string {
	if n == 1 {
		return "1 " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}
