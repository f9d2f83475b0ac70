package simulate

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy"
)

// setFollowed implements t:follow(NAME, VALUE).
func setFollowed(L *lua.LState, t *test) int {
	const what = "t:follow"
	name := object.ArgText(L, 2, what)
	text, err := stdlib.EncodeJSON(L, L.Get(3))
	raise(L, what, err)
	t.recorder.note(faults.Followed, name, L.Get(3))
	return t.do(L, what, func() error {
		t.add("test: data.follow %q gets a value", name)
		return t.simulateValue(t.policy, name, []byte(text))
	})
}

// simulateValue passes a value to a policy, and reloads the policy if it has accepted a new one.
func (d *daemon) simulateValue(path, name string, text []byte) error {
	p := d.policies[path]
	if p == nil || !p.SimulateValue(name, text) {
		return fmt.Errorf("the most recently loaded policy has no data.follow %q", name)
	}
	if p.Followed().Current(d.followed[path]) {
		return nil
	}
	return d.load(path)
}

// following returns what the next load of a policy follows.
func (d *daemon) following(path string) policy.Following {
	return policy.Following{Values: d.followed[path], Receive: func(name string, value json.RawMessage) {
		d.followed[path] = d.followed[path].With(name, value, time.Now())
	}}
}

// awaitingData returns the policies that do not know their virtual servers yet.
func (d *daemon) awaitingData() (paths []string) {
	for path, values := range d.followed {
		if values.Pending() {
			paths = append(paths, path)
		}
	}
	return paths
}

// noteAwaitedData records the policies whose data.follow never got a value.
func (d *daemon) noteAwaitedData() {
	for _, path := range slices.Sorted(slices.Values(d.awaitingData())) {
		d.gap("a data.follow of %s got no value, so its function was not evaluated; use t:follow", path)
		for _, name := range slices.Sorted(maps.Keys(d.followed[path])) {
			if d.followed[path][name].JSON == nil {
				d.observer.noteMissing(faults.Mock{Kind: faults.Followed, Name: name, Value: `{ item = { field = "..." } }`})
			}
		}
	}
}
