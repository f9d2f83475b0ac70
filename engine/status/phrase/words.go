package phrase

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/internal/textfmt"
)

// Age returns a duration in one unit, such as "4m".
func Age(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", max(0, d)/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
}

// AgeRange returns how long several things have lasted, such as "4s to 87s". It gives only the age of the earliest if
// the latest is within a tenth of that.
func AgeRange(earliest, latest, now time.Time) string {
	longest, shortest := now.Sub(earliest), now.Sub(latest)
	isAlike := Age(shortest) == Age(longest) || longest-shortest <= longest/10
	if isAlike {
		return Age(longest)
	}
	return Age(shortest) + " to " + Age(longest)
}

// CompareNames orders names as people do, with site-9 before site-109.
func CompareNames(a, b string) int {
	for a != "" && b != "" {
		partA, partB := firstPart(a), firstPart(b)
		if isDigit(a[0]) && isDigit(b[0]) && len(partA) != len(partB) {
			return len(partA) - len(partB)
		}
		if partA != partB {
			break
		}
		a, b = a[len(partA):], b[len(partB):]
	}
	return strings.Compare(a, b)
}

// firstPart returns the digits that a text begins with, or else its first byte.
func firstPart(text string) string {
	digits := len(text) - len(strings.TrimLeft(text, "0123456789"))
	return text[:max(1, digits)]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// ListWithin lists as many names as fit in so many bytes, but at least one, and counts the rest.
func ListWithin(names []string, room int) string {
	const separator = ", "
	all := strings.Join(names, separator)
	if len(all) <= room || len(names) <= 1 {
		return all
	}
	room -= len(" " + textfmt.AndMore(len(names)))
	list := names[0]
	rest := names[1:]
	for len(list)+len(separator)+len(rest[0]) <= room {
		list += separator + rest[0]
		rest = rest[1:]
	}
	return list + " " + textfmt.AndMore(len(rest))
}

// JoinWithAnd returns a list such as "a, b and c".
func JoinWithAnd(names []string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// JoinNonEmpty joins the parts that are not empty. It may overwrite a slice that is passed as parts.
func JoinNonEmpty(separator string, parts ...string) string {
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	return strings.Join(parts, separator)
}

// pluralVerbs has the plural of each verb with which an effect can begin.
var pluralVerbs = map[string]string{
	"belongs": "belong", "checks": "check", "differs": "differ", "does": "do", "gets": "get", "has": "have",
	"ignores": "ignore", "is": "are", "keeps": "keep", "needs": "need", "notices": "notice", "sends": "send",
	"serves": "serve", "was": "were",
}

// Agree returns an effect in the form for so many subjects. One that does not begin with a verb stays the same.
func Agree(effect string, subjects int) string {
	verb, rest, _ := strings.Cut(effect, " ")
	plural, isVerb := pluralVerbs[verb]
	if subjects == 1 || !isVerb {
		return effect
	}
	return strings.Replace(plural+" "+rest, " its ", " their ", 1)
}

// InParentheses returns a reason to follow a phrase, or "" if there is none.
func InParentheses(reason string) string {
	if reason == "" {
		return ""
	}
	return " (" + reason + ")"
}

// Distinct sorts names as people do, and removes repeats. It changes its argument.
func Distinct(texts []string) []string {
	slices.SortFunc(texts, CompareNames)
	return slices.Compact(texts)
}

// MaxListed is how many names a message lists before it only counts the rest.
const MaxListed = 20

// SortedNames returns the distinct names of the items. An empty name becomes "one without a name".
func SortedNames[T any](items []T, nameOf func(T) string) (names []string) {
	for _, item := range items {
		names = append(names, cmp.Or(nameOf(item), "one without a name"))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ListNames formats the distinct names of the items for a message.
func ListNames[T any](items []T, nameOf func(T) string) string {
	return ShortList(SortedNames(items, nameOf))
}

// ShortList joins at most MaxListed words with commas, and counts the rest.
func ShortList(words []string) string { return textfmt.ShortList(words, MaxListed, ", ") }
