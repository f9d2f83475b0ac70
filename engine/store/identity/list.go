package identity

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
)

// maxRemoved is how many removed declarations a list remembers, so that no new one finds the state that they have left.
const maxRemoved = 64

// A list is the content of a roster: the declarations in their order, and then the removed ones, the latest first.
type list struct {
	keys   []string
	traits []traits
}

func (l *list) add(key string, t traits) {
	l.keys = append(l.keys, key)
	l.traits = append(l.traits, t)
}

// next returns the list for the next version of the policy.
func (l list) next(declared []*Declaration) (next list) {
	taken := keysOf(l)
	now := traitsOf(declared)
	isContinued := make([]bool, len(l.keys))
	for i, predecessor := range match(editRules, l.traits, now) {
		if predecessor == None {
			next.add(taken.take(familyKey{now[i].Family, declared[i].DefaultKey}), now[i])
			continue
		}
		next.add(l.keys[predecessor], now[i])
		isContinued[predecessor] = true
	}
	return next.withRemoved(l, func(i int) bool { return !isContinued[i] })
}

// withRemoved appends the selected entries of another list as removed ones, up to maxRemoved.
func (l list) withRemoved(other list, selects func(index int) bool) list {
	limit := len(l.keys) + maxRemoved
	for i, t := range other.traits {
		if selects(i) && len(l.keys) < limit {
			t.IsRemoved = true
			l.add(other.keys[i], t)
		}
	}
	return l
}

func (l list) withoutRemoved() (kept list) {
	for i, t := range l.traits {
		if !t.IsRemoved {
			kept.add(l.keys[i], t)
		}
	}
	return kept
}

func (l list) equals(other list) bool {
	return slices.Equal(l.keys, other.keys) && slices.Equal(l.traits, other.traits)
}

// A keySet has the keys that are in use.
type keySet map[familyKey]bool

type familyKey struct {
	family uint32
	key    string
}

func (l list) familyKey(index int) familyKey { return familyKey{l.traits[index].Family, l.keys[index]} }

func keysOf(lists ...list) keySet {
	set := keySet{}
	for _, l := range lists {
		for i := range l.keys {
			set[l.familyKey(i)] = true
		}
	}
	return set
}

// take adds the wanted key, with a suffix if it is in use, and returns it.
func (s keySet) take(wanted familyKey) string {
	stem := wanted.key
	for n := 2; s[wanted]; n++ {
		wanted.key = fmt.Sprintf("%s+%d", stem, n)
	}
	s[wanted] = true
	return wanted.key
}

// A savedList is the JSON form of a list. The traits are packed, so that a thousand entries fit into one stored value.
type savedList struct {
	Keys   []string `json:"keys"`
	Traits []byte   `json:"traits"`
}

func (l list) encode() []byte {
	// Neither call can fail for these types.
	packed, _ := binary.Append(nil, binary.BigEndian, l.traits)
	text, _ := json.Marshal(savedList{Keys: l.keys, Traits: packed})
	return text
}

// decode returns an empty list if the text is missing or damaged, so that declarations get their default keys.
func decode(text []byte) list {
	var saved savedList
	err := json.Unmarshal(text, &saved)
	if err != nil {
		return list{}
	}
	l := list{keys: saved.Keys, traits: make([]traits, len(saved.Keys))}
	_, err = binary.Decode(saved.Traits, binary.BigEndian, l.traits)
	if err != nil {
		return list{}
	}
	return l
}
