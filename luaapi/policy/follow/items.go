package follow

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"luavs/internal/textfmt"
)

// maxShown is how many items a problem names.
const maxShown = 3

// A Declarer runs the declarations of items.
type Declarer interface {
	// Declare returns the virtual servers that an item has declared. After an error, it has declared nothing.
	Declare(name string, item json.RawMessage) (services []string, err error)

	// Reset undoes all calls of Declare.
	Reset()
}

// An Outcome is what has become of the items of a value.
type Outcome struct {
	Items    map[string]Item
	Problems []string
	Broken   error // why an unchanged item is not valid any more; then the policy is at fault, and must not be used
}

// Apply declares the items of a value. An invalid item keeps its last good version. If more than maxRemove virtual
// servers would go, all items that would lose one keep their last good versions, and the other changes apply.
func (v Value) Apply(d Declarer, maxRemove int) Outcome {
	wanted, repeated := split(v.JSON, v.Items)
	outcome := v.declare(d, wanted)
	var refusal []string
	if losers, lost := v.losses(wanted, outcome.Items); lost > maxRemove {
		for _, name := range losers {
			wanted[name] = v.Items[name].JSON
		}
		d.Reset()
		outcome = v.declare(d, wanted)
		refusal = append(refusal, fmt.Sprintf("%d virtual servers would be removed together, and max_remove is %d; keeping %s; raise max_remove if this is intended",
			lost, maxRemove, textfmt.ShortList(quoted(losers), maxShown, ", ")))
	}
	invalid := slices.Concat(outcome.Problems, repeated)
	outcome.Problems = refusal
	if len(invalid) > 0 {
		outcome.Problems = append(refusal, textfmt.ShortList(invalid, maxShown, "; "))
	}
	return outcome
}

// declare returns the items that take effect, with a problem for each invalid one.
func (v Value) declare(d Declarer, wanted map[string]json.RawMessage) Outcome {
	o := Outcome{Items: map[string]Item{}}
	for _, name := range v.bySeniority(wanted) {
		services, err := d.Declare(name, wanted[name])
		if err == nil {
			o.Items[name] = Item{wanted[name], services}
			continue
		}
		last, known := v.Items[name]
		if len(last.Services) > 0 && bytes.Equal(last.JSON, wanted[name]) {
			o.Broken = fmt.Errorf("item %.60q is in use and would no longer be valid: %w", name, err)
			return o
		}
		result := "is skipped"
		if known {
			if services, err := d.Declare(name, last.JSON); err == nil {
				o.Items[name], result = Item{last.JSON, services}, "keeps its last good version"
			}
		}
		o.Problems = append(o.Problems, fmt.Sprintf("item %.60q %s: %v", name, result, err))
	}
	return o
}

// bySeniority returns the names of unchanged items, then of changed ones, then of new ones. The first to declare a
// virtual server has it, so a newcomer cannot take one over.
func (v Value) bySeniority(wanted map[string]json.RawMessage) []string {
	var unchanged, changed, added []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		switch last, known := v.Items[name]; {
		case !known:
			added = append(added, name)
		case bytes.Equal(last.JSON, wanted[name]):
			unchanged = append(unchanged, name)
		default:
			changed = append(changed, name)
		}
	}
	return slices.Concat(unchanged, changed, added)
}

// losses returns the items that lose virtual servers through a change of the data, and how many those are. What an
// edit of the policy removes does not count.
func (v Value) losses(wanted map[string]json.RawMessage, next map[string]Item) (losers []string, lost int) {
	stays := map[string]bool{}
	for _, item := range next {
		for _, service := range item.Services {
			stays[service] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(v.Items)) {
		last := v.Items[name]
		gone := slices.DeleteFunc(slices.Clone(last.Services), func(service string) bool { return stays[service] })
		if len(gone) > 0 && !bytes.Equal(last.JSON, wanted[name]) {
			losers, lost = append(losers, name), lost+len(gone)
		}
	}
	return losers, lost
}

// split returns the items of an accepted value by name. Of different items with one name, the one in effect stays, or
// else the first counts.
func split(value json.RawMessage, inEffect map[string]Item) (items map[string]json.RawMessage, repeated []string) {
	items = map[string]json.RawMessage{}
	var list []json.RawMessage
	if json.Unmarshal(value, &list) != nil {
		json.Unmarshal(value, &items) // Accept has seen that it is an object
		return items, nil
	}
	for _, item := range list {
		name := nameOf(item)
		first, taken := items[name]
		if taken && !bytes.Equal(first, item) {
			repeated = append(repeated, fmt.Sprintf("several items have the name %.60q; using one of them", name))
		}
		if !taken || bytes.Equal(item, inEffect[name].JSON) {
			items[name] = item
		}
	}
	return items, repeated
}

// nameOf returns the name of an item in a list: its field name, or else its content.
func nameOf(item json.RawMessage) string {
	var text string
	if json.Unmarshal(item, &text) == nil {
		return cmp.Or(text, string(item))
	}
	var named struct{ Name string }
	json.Unmarshal(item, &named) // any other item has no name
	return cmp.Or(named.Name, string(item))
}

func quoted(names []string) (all []string) {
	for _, name := range names {
		all = append(all, fmt.Sprintf("%.60q", name))
	}
	return all
}
