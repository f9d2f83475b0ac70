package outlook

import (
	"fmt"
	"strings"
	"time"
)

// Count returns "1 word" or "N words".
func Count(n int, word string) string {
	if n == 1 {
		return "1 " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}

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

// ageRange returns how long several things have lasted, such as "4s to 87s". It gives only the age of the earliest if
// the latest is within a tenth of that, or is unknown because an older daemon does not send it.
func ageRange(earliest, latest, now time.Time) string {
	longest, shortest := now.Sub(earliest), now.Sub(latest)
	isAlike := Age(shortest) == Age(longest) || longest-shortest <= longest/10
	if latest.IsZero() || isAlike {
		return Age(longest)
	}
	return Age(shortest) + " to " + Age(longest)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// compareNames orders names as people do, with site-9 before site-109.
func compareNames(a, b string) int {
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
