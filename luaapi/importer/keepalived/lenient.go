package keepalived

import (
	"regexp"
	"slices"
	"strings"
)

// After some keywords, a number may be followed by other text, as in "weight 5;" or "garp_master_refresh 2.0".
// keepalived logs a warning for these, and uses the number. It ignores other keywords with such a value.
var (
	// In global_defs, some of lenientIntegers begin with vrrp_.
	lenientIntegers = slices.Concat(garpRefreshWords, garpDelayWords, garpCountWords,
		strings.Fields("weight uthreshold lthreshold quorum hysteresis rise fall down_timer_adverts retry connect_port interval timeout"))

	leadingInteger = regexp.MustCompile(`^-?\d+`)
)

// asKeepalivedReads returns the words of a line without the text that keepalived ignores after a number.
func asKeepalivedReads(words []string) []string {
	read := slices.Clone(words)
	for i := 1; i < len(words); i++ {
		// Only weight also stands inside a line, after the name of what is tracked.
		followsKeyword := i == 1 || words[i-1] == "weight"
		number := lenientNumber(words[i-1], words[i])
		if followsKeyword && number != "" {
			read[i] = number
		}
	}
	return read
}

// lenientNumber returns the number at the beginning of the value of a lenient keyword, and otherwise "".
func lenientNumber(keyword, value string) string {
	if slices.Contains(lenientIntegers, strings.TrimPrefix(keyword, "vrrp_")) {
		return leadingInteger.FindString(value)
	}
	return ""
}
