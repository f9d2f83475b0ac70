package policy

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/feed"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy/follow"
)

// With data.follow, a policy depends on a JSON document from outside, such as a list of sites. Each new version of the
// document reloads the policy, and data.follow then returns that version. The optional function each is called for
// every item of the document, and declares the virtual servers for it.

// Defaults and limits of data.follow.
const (
	// defaultFollowInterval is how often a URL is downloaded if the field every is not set.
	defaultFollowInterval = 30 * time.Second

	// defaultMaxRemove is the default of max_remove, the number of virtual servers that one new version may remove.
	defaultMaxRemove = 1

	// maxFollowers limits the calls of data.follow in one policy.
	maxFollowers = 100
)

// Following connects data.follow to the caller of [Load], which keeps the documents across reloads. With the zero
// value, data.follow returns nil and fetches nothing.
type Following struct {
	// Values holds the documents that data.follow returns, by name.
	Values follow.Values

	// Receive is called with each document that arrives while the policy is active. The document takes effect when the
	// caller loads the policy again with it in Values. Receive may be called from any goroutine, and must not block.
	Receive func(name string, value json.RawMessage)
}

// A follower represents one call of data.follow. It does not change once the policy has loaded.
type follower struct {
	rt   *runtime
	at   host.Position
	name string

	// value is the document with which this version of the policy was loaded.
	value follow.Value

	// watch is a Lua function that publishes new documents. If it is nil, download fetches them at the interval every.
	watch    *lua.LFunction
	download func(context.Context) ([]byte, error)
	every    time.Duration

	// allowEmpty is true if an empty document is accepted instead of being treated as an error.
	allowEmpty bool

	// each declares the virtual servers for one item of the document. It may be nil.
	each *lua.LFunction

	// networks and maxRemove limit the damage that a wrong document can do through the function each. Virtual servers
	// must be inside networks, and a new version may remove at most maxRemove of them.
	networks  []netip.Prefix
	maxRemove int

	// problems describes the items of the document that could not be applied.
	problems []string
}

// String names the follower in messages.
func (fl *follower) String() string { return "data.follow " + args.Show(lua.LString(fl.name)) }

// dataModule returns the Lua module data, which consists of the functions from package stdlib and data.follow.
func (ld *loader) dataModule(L *lua.LState) *lua.LTable {
	newModule := ld.standardModules["data"]
	module := newModule()
	declare := ld.namedDeclaration("data.follow", "sites", ld.declareFollower)
	module.RawSetString("follow", L.NewFunction(declare))
	return module
}

// declareFollower implements data.follow NAME { ... }. It returns the last valid document, or nil if none has arrived
// yet. It does not wait for one, because loading a policy must be quick and free of side effects.
func (ld *loader) declareFollower(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	ld.requireNewFollower(L, name)
	fl := &follower{rt: ld.rt, at: at, name: name, value: ld.rt.following.Values[name]}
	fl.allowEmpty = f.Bool("allow_empty", false)
	fl.readEach(f)
	fl.readOrigin(f)

	ld.followers = append(ld.followers, fl)
	// The job starts once, as soon as the policy is active, and runs until the policy is replaced.
	ld.declareJob(model.Job{Name: fl.String(), Schedule: &settings.Delay{}, Run: fl.run})

	if fl.value.JSON == nil {
		return lua.LNil
	}
	value, err := stdlib.DecodeJSON(L, fl.value.JSON)
	if err != nil {
		L.RaiseError("%v: %v", fl, err)
	}
	return value
}

// requireNewFollower raises a Lua error unless the policy may declare another follower with this name.
func (ld *loader) requireNewFollower(L *lua.LState, name string) {
	if ld.declaringItems {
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

// readEach reads the field each, and the fields networks and max_remove, which limit what that function can do.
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

	hasEach := f.Has("each")
	hasLimits := f.Has("networks") || f.Has("max_remove")
	switch {
	case hasEach && len(fl.networks) == 0:
		f.Mistake("networks",
			`is missing: say where the data may put virtual servers, as in networks = { "203.0.113.0/24" }`)
	case !hasEach && hasLimits:
		f.Mistake("each", "is missing: networks and max_remove guard the virtual servers that this function declares")
	}
}

// readOrigin reads the field url or watch, which says where the documents come from. It must be called after all other
// fields were read, because it raises a Lua error for anything in the table that is invalid or unknown.
func (fl *follower) readOrigin(f *args.Fields) {
	if f.Has("url") == f.Has("watch") {
		f.Mistake("", "want either a url or a function watch")
	}
	if f.Has("url") {
		fl.every = f.Duration("every", defaultFollowInterval, time.Second)
		// ReadDownload reads the remaining fields, and raises the errors of the whole table.
		fl.download = stdlib.ReadDownload(fl.rt.Host, f, f.String("url", ""))
		return
	}
	fl.watch = f.Func("watch")
	f.Raise()
	fl.rt.VM.Hold(fl, fl.watch)
}

// Followed returns the documents of data.follow with which the policy was loaded, including which of their items are in
// effect. Pass them to the next [Load] of the policy in [Following.Values].
func (p *Policy) Followed() follow.Values {
	values := follow.Values{}
	for _, fl := range p.followers {
		values[fl.name] = fl.value
	}
	return values
}

// firstValueTimeout is how long data.follow may wait for its very first document before that is reported as a problem.
const firstValueTimeout = 10 * time.Second

// run fetches new documents until ctx is cancelled, and passes them to [Following.Receive].
func (fl *follower) run(ctx context.Context) {
	for _, problem := range fl.problems {
		fl.rt.Log().Warn("followed data is applied only in part", "in", fl.String(), "problem", problem)
	}
	// In a policy test, documents come from [Policy.SimulateValue] instead.
	isTest := fl.rt.Mocks != nil && fl.rt.Mocks.SuppliesDocuments
	if isTest || fl.rt.following.Receive == nil {
		return
	}

	overdue := time.AfterFunc(firstValueTimeout, func() {
		if fl.value.JSON == nil {
			fl.logResult(fmt.Errorf("no value within %v", firstValueTimeout))
		}
	})
	defer overdue.Stop()

	fetch := fl.callWatch
	if fl.watch == nil {
		fetch = fl.poll
	}
	feed.Run(ctx, fetch, func(text []byte, err error) {
		overdue.Stop()
		if err == nil {
			err = fl.receive(text)
		}
		if ctx.Err() == nil {
			fl.logResult(err)
		}
	})
}

// logResult records the outcome of fetching a document. After an error the policy keeps its last document, which the
// status reports as stale until a new one arrives.
func (fl *follower) logResult(err error) { fl.rt.LogResultAs(problem.DataStale, fl.String, err) }

// SimulateValue delivers a JSON document to the data.follow with the given name, as if its URL or its function watch
// had produced it. It is for policy tests, and reports whether the policy has such a data.follow.
func (p *Policy) SimulateValue(name string, text []byte) bool {
	for _, fl := range p.followers {
		if fl.name == name {
			err := fl.receive(text)
			fl.logResult(err)
			return true
		}
	}
	return false
}

// receive validates a document and passes it on, unless a reload has already replaced the policy.
func (fl *follower) receive(text []byte) error {
	value, err := follow.Accept(text, fl.allowEmpty)
	if err != nil {
		return err
	}
	if fl.rt.isCurrent() {
		fl.rt.following.Receive(fl.name, value)
	}
	return nil
}

// poll downloads the document at the follower's interval, until a download fails or ctx is cancelled. The first
// interval begins when the current document was received, not when the policy was loaded. Otherwise a document that
// differs in every response would cause an endless series of immediate reloads.
func (fl *follower) poll(ctx context.Context, publish func([]byte, error)) error {
	last := fl.value.Received
	for {
		due := last.Add(fl.every)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Until(due)):
		}

		text, err := fl.download(ctx)
		if err != nil {
			return err
		}
		publish(text, nil)
		last = time.Now()
	}
}

// callWatch runs the policy's function watch, which receives a Lua function to publish documents with.
func (fl *follower) callWatch(ctx context.Context, publish func([]byte, error)) error {
	return fl.rt.CallWatch(ctx, fl.watch, func(L *lua.LState) int {
		text, err := encodePublished(L)
		vm.Wait(L, func(context.Context) { publish(text, err) })
		return 0
	})
}

// encodePublished converts the arguments of the Lua function publish: a value to JSON, or nil and a reason to an error.
func encodePublished(L *lua.LState) ([]byte, error) {
	value, reason := L.Get(1), L.Get(2)
	if err := callback.FailureOf(value, reason); err != nil {
		return nil, err
	}
	text, err := stdlib.EncodeJSON(L, value)
	// Encoding counts against the CPU budget of the task even if it fails.
	vm.Work(L, len(text))
	if err != nil {
		return nil, fmt.Errorf("publish: %w", err)
	}
	return []byte(text), nil
}
