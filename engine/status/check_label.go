package status

import (
	"strconv"
	"strings"
	"time"

	"luavs/checks/check"
)

// Label returns the check for a person, with durations such as 336h0m0s in their short form. Check itself identifies
// saved state, so it cannot be shortened. Quoted values are the user's text, and stay as they are.
func (c CheckStatus) Label() string {
	var label strings.Builder
	for rest := c.Check; rest != ""; {
		word := firstWord(rest)
		label.WriteString(shortenDuration(word))
		rest = rest[len(word):]
	}
	return label.String()
}

// firstWord returns the quoted value or the separator with which a part of a [check.Identity] begins, or else the text
// up to the next one.
func firstWord(identity string) string {
	if quoted, err := strconv.QuotedPrefix(identity); err == nil {
		return quoted
	}
	if end := strings.IndexAny(identity, ` ="`); end >= 0 {
		return identity[:max(1, end)]
	}
	return identity
}

// shortenDuration drops the zeros from a duration of whole minutes, and returns any other word unchanged.
func shortenDuration(word string) string {
	d, err := time.ParseDuration(word)
	isWholeMinutes := err == nil && d > 0 && d%time.Minute == 0
	if !isWholeMinutes || word != d.String() {
		return word
	}
	return check.ShortDuration(d)
}
