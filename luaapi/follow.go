package luaapi

import (
	"context"
	"encoding/json"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/follow"
	"luavs/luaapi/settings"
	"luavs/luaapi/stdlib"
)

// Defaults and limits of data.follow.
const (
	followEvery      = 30 * time.Second
	defaultMaxRemove = 1
	maxFollowers     = 100
)

// Following connects data.follow with whoever loads the policy. With the zero Following, it has no value and gets none.
type Following struct {
	// Values are what data.follow returns.
	Values follow.Values

	// Receive is called, in any goroutine, with the values that arrive while the policy is active. They take effect
	// when it is loaded again. Receive must not block.
	Receive func(name string, value json.RawMessage)
}

// A follower is a call of data.follow. It does not change once the policy has loaded.
type follower struct {
	rt    *runtime
	at    host.Position
	name  string
	value follow.Value

	watch      *lua.LFunction // nil with a URL
	download   func(context.Context) ([]byte, error)
	every      time.Duration
	allowEmpty bool

	each      *lua.LFunction // may be nil
	networks  []netip.Prefix
	maxRemove int
	problems  []string // of its items
}

// String returns the name for messages.
func (fl *follower) String() string { return "data.follow " + args.Show(lua.LString(fl.name)) }

// dataModule returns the module data: that of package stdlib, with data.follow.
func (ld *loader) dataModule(L *lua.LState) *lua.LTable {
	module := ld.standardModules["data"]()
	module.RawSetString("follow", L.NewFunction(ld.named("data.follow", "sites", ld.declareFollower)))
	return module
}

// declareFollower implements data.follow NAME { ... }, which returns the last good value or nil. It never waits.
func (ld *loader) declareFollower(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	ld.requireNewFollower(L, name)
	fl := &follower{rt: ld.rt, at: at, name: name, value: ld.rt.following.Values[name]}
	fl.allowEmpty = f.Bool("allow_empty", false)
	fl.readEach(f)
	fl.readOrigin(f)
	ld.followers = append(ld.followers, fl)
	ld.jobs = append(ld.jobs, engine.Job{Name: fl.String(), Schedule: &settings.Delay{}, Run: fl.run})
	if fl.value.JSON == nil {
		return lua.LNil
	}
	value, err := stdlib.DecodeJSON(L, fl.value.JSON)
	if err != nil {
		L.RaiseError("%v: %v", fl, err)
	}
	return value
}

func (ld *loader) requireNewFollower(L *lua.LState, name string) {
	if ld.inItems {
		L.RaiseError("data.follow: cannot be called in the function each")
	}
	if len(ld.followers) == maxFollowers {
		L.RaiseError("data.follow: a policy can follow at most %d values", maxFollowers)
	}
	for _, other := range ld.followers {
		if other.name == name {
			L.RaiseError("%v is already declared in %v", other, other.at)
		}
	}
}

// readEach reads the function that declares virtual servers, and its guards.
func (fl *follower) readEach(f *args.Fields) {
	fl.each = f.Func("each")
	fl.maxRemove = f.Int("max_remove", defaultMaxRemove, 0, maxServers)
	for _, text := range f.Strings("networks") {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			f.Mistake("networks", `want a network such as "203.0.113.0/24", got %q`, text)
		}
		fl.networks = append(fl.networks, network)
	}
	switch {
	case f.Has("each") && len(fl.networks) == 0:
		f.Mistake("networks", `is missing: say where the data may put virtual servers, as in networks = { "203.0.113.0/24" }`)
	case !f.Has("each") && (f.Has("networks") || f.Has("max_remove")):
		f.Mistake("each", "is missing: networks and max_remove guard the virtual servers that this function declares")
	}
}

// readOrigin reads where the value comes from, and raises all errors of the table.
func (fl *follower) readOrigin(f *args.Fields) {
	if f.Has("url") == f.Has("watch") {
		f.Mistake("", "want either a url or a function watch")
	}
	if f.Has("url") {
		fl.every = f.Duration("every", followEvery, time.Second)
		fl.download = stdlib.ReadDownload(fl.rt.Host, f, f.String("url", ""))
		return
	}
	fl.watch = f.Func("watch")
	f.Raise()
	fl.rt.VM.Hold(fl, fl.watch)
}

// Followed returns the values that the policy has loaded with, and their items in effect. Pass them to its next load.
func (p *Policy) Followed() follow.Values {
	values := follow.Values{}
	for _, fl := range p.followers {
		values[fl.name] = fl.value
	}
	return values
}
