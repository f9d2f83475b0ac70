package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/stdlib"
)

// setFollowed implements t:follow(NAME, VALUE).
func setFollowed(L *lua.LState, t *test) int {
	const what = "t:follow"
	name := object.ArgText(L, 2, what)
	text, err := stdlib.EncodeJSON(L, L.Get(3))
	raise(L, what, err)
	t.recorder.note(faults.Followed, name, L.Get(3))
	return t.do(L, what, func() (err error) {
		t.add("test: data.follow %q gets a value", name)
		for _, d := range t.directors {
			d.documents = append(d.documents, document{t.policy, name, []byte(text)})
			if !d.lacksPower.Load() {
				err = cmp.Or(err, d.deliverDocuments())
			}
		}
		return err
	})
}

// A document is a call of t:follow.
type document struct {
	policy, name string
	json         []byte
}

// deliverDocuments passes the waiting documents to their policies, and reloads those that have accepted a new one.
func (d *director) deliverDocuments() error {
	documents := d.documents
	d.documents = nil
	for _, doc := range documents {
		p := d.policies()[doc.policy]
		if p == nil || !p.SimulateValue(doc.name, doc.json) {
			return fmt.Errorf("the most recently loaded policy has no data.follow %q", doc.name)
		}
		if err := d.applyFiles(doc.policy); err != nil {
			return err
		}
	}
	return nil
}

// noteAwaitedData records the policies whose data.follow never got a value.
func (d *director) noteAwaitedData() {
	policies := d.policies()
	for _, path := range slices.Sorted(maps.Keys(policies)) {
		followed := policies[path].Followed()
		if !followed.Pending() {
			continue
		}
		d.gap("a data.follow of %s got no value, so its function was not evaluated; use t:follow", path)
		for _, name := range slices.Sorted(maps.Keys(followed)) {
			if followed[name].JSON == nil {
				d.observer.noteMissing(faults.Mock{Kind: faults.Followed, Name: name, Value: `{ item = { field = "..." } }`})
			}
		}
	}
}
