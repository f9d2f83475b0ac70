package database

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"

	"luavs/checks/check"
)

// bounds are the lowest and the highest number that pass. Either may be nil.
type bounds struct{ min, max *float64 }

func (set *Settings) bounds() bounds { return bounds{min: set.Min, max: set.Max} }

// hasExpect reports whether the settings say which values pass, with a list or with bounds.
func (set *Settings) hasExpect() bool { return len(set.Expect) > 0 || set.bounds().isSet() }

func (b bounds) isSet() bool { return b.min != nil || b.max != nil }

// unmetBy says what a value would have to be in order to pass, such as "at most 5". It returns "" if the value passes.
func (b bounds) unmetBy(c cell) string {
	number, isNumber := parseDecimal(c.text)
	switch {
	case c.null, !isNumber:
		return "a number"
	case b.min != nil && number < *b.min:
		return "at least " + showBound(b.min)
	case b.max != nil && number > *b.max:
		return "at most " + showBound(b.max)
	}
	return ""
}

// mistakes joins what is wrong with the bounds, in the form of [Settings.mistakes].
func (b bounds) mistakes() error {
	isOrdered := b.min == nil || b.max == nil || !(*b.min > *b.max)
	return errors.Join(
		check.MistakeUnless(isFinite(b.min) && isFinite(b.max), "expect", "min and max must be finite numbers"),
		check.MistakeUnless(isOrdered, "expect", "min = %s is above max = %s, so no value could pass", showBound(b.min), showBound(b.max)))
}

func isFinite(bound *float64) bool {
	if bound == nil {
		return true
	}
	return !math.IsNaN(*bound) && !math.IsInf(*bound, 0)
}

// showBound returns a bound without an exponent, or "" for nil.
func showBound(bound *float64) string {
	if bound == nil {
		return ""
	}
	return strconv.FormatFloat(*bound, 'f', -1, 64)
}

// decimal matches a number as SQL writes it. [strconv.ParseFloat] would also take NaN, Infinity and hexadecimal text.
var decimal = regexp.MustCompile(`^[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?$`)

// parseDecimal returns the number in a value, which may be padded with spaces.
func parseDecimal(text string) (number float64, isNumber bool) {
	text = strings.TrimSpace(text)
	if !decimal.MatchString(text) {
		return 0, false
	}
	number, err := strconv.ParseFloat(text, 64)
	return number, err == nil
}
