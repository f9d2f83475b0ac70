package identity

import "slices"

// agreementRules pair our declarations with those that another director has published. Its file may differ on purpose,
// so none of them takes a key from a declaration with another name or trigger. Here, the place of a declaration is its
// key; see [list.placedByKey].
var agreementRules = slices.Concat(rulesForUnchangedCode, []rule{
	{withPlace(byTriggerAndCode), unnamed, unnamed},
	{byTriggerAndCode, unnamed, unnamed},
	{withPlace(byTrigger), unnamed, unnamed},
	{byTrigger, unnamed, unnamed},
})

// adopt returns the list with the published key for each declaration that has one. Any other keeps its key. If two
// would then have the same key, one gets a new one. isNew says that our keys come only from the order in our file.
func (l list) adopt(published list, isNew bool) (adopted list, hasNewKey bool) {
	ours := l.withoutRemoved()
	// A list that 0.8.0 has stored also has the removed namesakes of its declarations, which this omits.
	theirs := published.publishedOver(published)
	ourTraits := ours.placedByKey()
	ourTies, theirTies := ours.ties(), theirs.ties()
	for i, t := range ours.traits {
		if followsOrder(ourTies[t.identity()], theirTies[t.identity()], isNew) {
			ourTraits[i].Place = 0
		}
	}
	counterparts := match(agreementRules, theirs.placedByKey(), ourTraits)

	// Declarations of different files may be published with the same key. The latest comes first, and keeps it.
	taken := keySet{}
	agreed := map[int]string{}
	for j, key := range theirs.keys {
		i := slices.Index(counterparts, j)
		if i != None && !taken[theirs.familyKey(j)] {
			agreed[i] = key
			taken[theirs.familyKey(j)] = true
		}
	}

	known := keysOf(l, published)
	for i, t := range l.traits {
		isPublished := !t.IsRemoved && counterparts[i] != None
		switch {
		case agreed[i] != "":
			adopted.add(agreed[i], t)
		case !isPublished && !taken[l.familyKey(i)]:
			adopted.add(l.keys[i], t)
		case !t.IsRemoved:
			adopted.add(known.take(l.familyKey(i)), t)
			hasNewKey = true
		}
	}
	return adopted, hasNewKey
}

// followsOrder reports whether the order breaks a tie between declarations whose code differs on each director. Otherwise
// their present keys do, so that nothing changes while only one director has inserted, deleted or moved one of them.
func followsOrder(ourKeys, theirKeys []string, isNew bool) bool {
	isSameTie := len(ourKeys) > 1 && len(ourKeys) == len(theirKeys)
	keysProveNothing := isNew || !slices.Equal(ourKeys, theirKeys)
	return isSameTie && keysProveNothing
}

// placedByKey returns the traits with the key as the place, because the places in different files are unrelated.
func (l list) placedByKey() []traits {
	all := slices.Clone(l.traits)
	for i, key := range l.keys {
		all[i].Place = hash(key)
	}
	return all
}

// ties returns the sorted keys of each identity.
func (l list) ties() map[traits][]string {
	all := map[traits][]string{}
	for i, t := range l.traits {
		all[t.identity()] = append(all[t.identity()], l.keys[i])
	}
	for _, keys := range all {
		slices.Sort(keys)
	}
	return all
}

// publishedOver returns the list that replaces a published one. It retains the declarations that our file lacks as
// removed ones, because two other directors may have yet to agree on them.
func (l list) publishedOver(published list) list {
	ours := l.withoutRemoved()
	declared := ours.ties()
	return ours.withRemoved(published, func(i int) bool { return declared[published.traits[i].identity()] == nil })
}
