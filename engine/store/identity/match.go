package identity

import "slices"

// None is the predecessor of a new declaration.
const None = -1

// A rule pairs the declarations of a family that agree in some traits. If several do, it pairs them in their order.
type rule struct {
	compares func(traits) traits

	// before and now select the declarations of each version to which the rule applies.
	before, now func(traits) bool
}

// rulesForUnchangedCode pair declarations by their names, and then those whose code and settings are the same.
var rulesForUnchangedCode = []rule{
	{byName, named, named},

	// The declaration is unchanged, except that it may have got or lost a name. It may return after a removal.
	{byTriggerAndValues, unnamed, unnamed},
	{byTriggerAndValues, unnamed, named},
	{byTriggerAndValues, named, unnamed},

	// Only the trigger was edited. This comes early, because the new trigger may be the former one of a neighbour.
	{withPlace(byValues), editable, unnamed},
}

// editRules pair the declarations of two versions of a policy.
var editRules = slices.Concat(rulesForUnchangedCode, []rule{
	// The settings or the code were edited.
	{byTriggerAndCode, editable, unnamed},
	{byTrigger, editable, unnamed},

	// No trigger matches any more, so that was edited too.
	{byValues, editable, unnamed},
	{byPlace, editable, unnamed},

	// It was edited while it was commented out.
	{byTrigger, unnamed, unnamed},
	{byValues, unnamed, unnamed},
})

func byName(t traits) traits             { return traits{Name: t.Name} }
func byTriggerAndValues(t traits) traits { return traits{Trigger: t.Trigger, CodeHash: t.CodeHash} }
func byTriggerAndCode(t traits) traits {
	return traits{Trigger: t.Trigger, CodeHash: CodeHash{Code: t.Code}}
}
func byTrigger(t traits) traits { return traits{Trigger: t.Trigger} }
func byValues(t traits) traits  { return traits{CodeHash: t.CodeHash} }
func byPlace(t traits) traits   { return traits{Place: t.Place} }

func withPlace(compares func(traits) traits) func(traits) traits {
	return func(t traits) traits {
		compared := compares(t)
		compared.Place = t.Place
		return compared
	}
}

func named(t traits) bool   { return t.Name != noName }
func unnamed(t traits) bool { return t.Name == noName }

// editable excludes a removed declaration, because an edit of a present one is more likely than its return.
func editable(t traits) bool { return unnamed(t) && !t.IsRemoved }

// Match returns, for each declaration in now, the index of the one in before that it continues, or [None]. It is for
// state that does not survive a restart, and so needs no key.
func Match(before, now []*Declaration) []int {
	return match(editRules, traitsOf(before), traitsOf(now))
}

// match applies the rules one after another, each to the declarations that are still unpaired.
func match(rules []rule, before, now []traits) (predecessors []int) {
	predecessors = slices.Repeat([]int{None}, len(now))
	isContinued := make([]bool, len(before))
	for _, r := range rules {
		candidates := map[traits][]int{}
		for i, t := range before {
			if !isContinued[i] && r.before(t) {
				candidates[r.group(t)] = append(candidates[r.group(t)], i)
			}
		}
		for i, t := range now {
			waiting := candidates[r.group(t)]
			if predecessors[i] == None && r.now(t) && len(waiting) > 0 {
				predecessors[i] = waiting[0]
				isContinued[waiting[0]] = true
				candidates[r.group(t)] = waiting[1:]
			}
		}
	}
	return predecessors
}

// group is equal for the declarations that the rule may pair.
func (r rule) group(t traits) traits {
	compared := r.compares(t)
	compared.Family = t.Family
	return compared
}
