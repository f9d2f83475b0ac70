package model

import "testing"

// ruleOf returns a rule that needs some of the first n checks.
func ruleOf(least, n int) *CheckGroup {
	r := &CheckGroup{Least: least}
	for i := range n {
		r.Parts = append(r.Parts, CheckGroupItem{Check: i})
	}
	return r
}

func TestARuleIsUpIfEnoughOfItsPartsAre(t *testing.T) {
	// This rule needs the first check, and one of the two others.
	either := &CheckGroup{Least: 1, Parts: []CheckGroupItem{{Check: 1}, {Check: 2}}}
	nested := &CheckGroup{Least: 2, Parts: []CheckGroupItem{{Check: 0}, {Rule: either}}}
	states := map[byte]State{'U': StateUp, 'D': StateDown, '?': StateUnknown}

	for _, tt := range []struct {
		name   string
		rule   *CheckGroup
		states string
		want   State
		check  int
	}{
		{"all are up", ruleOf(3, 3), "UUU", StateUp, -1},
		{"one of all is down", ruleOf(3, 3), "U?D", StateDown, 2},
		{"one of all is unknown", ruleOf(3, 3), "U?U", StateUnknown, 1},
		{"any: one is enough", ruleOf(1, 3), "DU?", StateUp, -1},
		{"any: the first unknown check is named", ruleOf(1, 3), "??D", StateUnknown, 0},
		{"any: none", ruleOf(1, 3), "DDD", StateDown, 0},
		{"any: one is unknown", ruleOf(1, 3), "D?D", StateUnknown, 1},
		{"two of three", ruleOf(2, 3), "UDU", StateUp, -1},
		{"two of three: not any more", ruleOf(2, 3), "DUD", StateDown, 0},
		{"two of three: it depends", ruleOf(2, 3), "DU?", StateUnknown, 2},
		{"two of three: it does not depend", ruleOf(2, 3), "UU?", StateUp, -1},
		{"two of three: cannot be", ruleOf(2, 3), "D?D", StateDown, 0},
		{"nested: both parts", nested, "UDU", StateUp, -1},
		{"nested: the first is missing", nested, "DUU", StateDown, 0},
		{"nested: the second part is missing", nested, "UDD", StateDown, 1},
		{"nested: the second part is unknown", nested, "UD?", StateUnknown, 2},
	} {
		state, check := tt.rule.Judge(func(i int) State { return states[tt.states[i]] })
		expect(t, tt.name+": state", state, tt.want)
		expect(t, tt.name+": responsible check", check, tt.check)
	}
}
