package keepalived

import (
	"regexp"
	"slices"
	"strings"
)

// lenientWords are the keywords whose integer may be followed by other text, as in "weight 5;" or
// "garp_master_refresh 2.0". keepalived logs a warning for these, and uses the integer. It ignores other keywords with
// such a value. In global_defs, some of them begin with vrrp_.
var lenientWords = slices.Concat(garpRefreshWords, garpDelayWords, garpCountWords,
	strings.Fields("weight uthreshold lthreshold quorum hysteresis rise fall down_timer_adverts"))

var leadingInteger = regexp.MustCompile(`^-?\d+`)

// asKeepalivedReads returns the words of a line without the text that keepalived ignores after an integer.
func asKeepalivedReads(words []string) []string {
	isLenient := len(words) > 1 && slices.Contains(lenientWords, strings.TrimPrefix(words[0], "vrrp_"))
	if !isLenient {
		return words
	}
	integer := leadingInteger.FindString(words[1])
	if integer == "" {
		return words
	}
	return slices.Concat([]string{words[0], integer}, words[2:])
}
