package firewall

import (
	"slices"
	"strings"
)

// An nftRule is one rule as nft lists it.
type nftRule struct {
	entries      []*Rule // of its verdict map, and its notrack
	rule         *Rule
	hasExtension bool // of iptables, which nft cannot list
}

// exceedsIptables reports whether iptables-nft-save may print the rule wrongly. It silently omits sets, maps and matches
// that it does not know, and one end of a range.
func (r nftRule) exceedsIptables() bool {
	if r.hasExtension {
		return false
	}
	return len(r.entries) > 0 || slices.ContainsFunc(r.rule.conditions, condition.exceedsIptables)
}

func (c condition) exceedsIptables() bool {
	if c.field == unknownField || c.isSet {
		return true
	}
	isAddress := c.field == source || c.field == destination
	return isAddress && slices.ContainsFunc(c.values, func(value string) bool { return strings.Contains(value, "-") })
}

// adoptNativeRules corrects a chain that iptables has listed, and those that it calls, by what nft lists for the same
// chain.
func (c *Chain) adoptNativeRules(native *Chain, done map[*Chain]bool) {
	if done[c] || len(c.rules) != len(native.listed) {
		return
	}
	done[c] = true
	var rules []*Rule
	for i, r := range c.rules {
		listed := native.listed[i]
		if listed.exceedsIptables() {
			rules = append(rules, listed.entries...)
			rules = append(rules, listed.rule)
			continue
		}
		if r.target != nil && listed.rule.target != nil {
			r.target.adoptNativeRules(listed.rule.target, done)
		}
		rules = append(rules, r)
	}
	c.rules = rules
}
