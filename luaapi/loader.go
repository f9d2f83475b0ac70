package luaapi

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/notify"
	"luavs/luaapi/syntax"
)

// A loader implements the Lua functions with which a policy file declares things, such as virtual_server, and collects
// the declarations in its draft. The VM lock guards it.
type loader struct {
	rt          *runtime
	required    requireState
	hints       hintList
	translation translation

	// standardModules holds the constructors of the Lua modules from package stdlib, by name.
	standardModules map[string]func() *lua.LTable

	// predefined holds the built-in global names to which the policy must not assign, with their values.
	predefined map[string]lua.LValue

	// unusedModules lists the built-in modules that were not created, because the policy does not mention them.
	unusedModules []string

	// definingKind is the name of the built-in kind of check whose Lua file is running. It is empty at all other times.
	definingKind string

	// sharedByFlag is true if the daemon has the flag --share, in which case the policy must not call share.
	sharedByFlag bool

	draft
}

// newLoader returns the loader for a policy, whose compiled main file is own. It also sets the hooks through which the
// Lua modules in other packages add declarations, errors and hints.
func newLoader(rt *runtime, own *syntax.Chunk) *loader {
	ld := &loader{rt: rt, required: newRequireState(), draft: newDraft(own)}
	ld.hints = hintList{rt: rt, required: &ld.required, chunkOf: ld.chunkOf}
	ld.translation = newTranslation(ld.undo())

	rt.DeclareJob = ld.declareJob
	rt.DeclareHandler = func(h script.Handler) { ld.otherHandlers = append(ld.otherHandlers, h) }
	rt.Note = ld.pathErrorf
	rt.NoteAll = ld.finishTable
	rt.Hint = ld.hints.add
	return ld
}

// A draft holds the declarations and errors of a policy file while it loads. It is released once the [Policy] is built.
//
// The declarations of an invalid item of data.follow are rolled back. [loader.checkpoint] saves a shallow copy of the
// draft for that, which covers assigning to a field and appending to a slice. Before you change a map, or an object
// that an earlier call has created, save it with package undo.
type draft struct {
	// chunks holds the compiled policy file, followed by the files that it has loaded with require.
	chunks   []*syntax.Chunk
	mistakes Mistakes

	services    []*declaredService
	byKey       map[ipvs.ServiceKey]*declaredService
	jobs        []model.Job
	windows     []*window
	vips        []vrrp.Spec
	tracks      []model.Track
	share       *share.Spec
	handlers    map[model.EventKind][]*handler
	notifiers   []*notify.Notifier
	remedyCalls []remedyCall
	followers   []*follower

	// otherHandlers are the handlers of windows and of file.watch.
	otherHandlers []script.Handler

	isolationRule model.Isolation

	// maxProbes is how many checks may run concurrently, or 0 for the default.
	maxProbes int

	// These fields record everything that the file has created, so that what it leaves incomplete or unused can be
	// reported at the end.
	serviceCalls []*serviceCall
	servers      []*realServer
	checks       []checkCall
	inUse        map[*checkObject]bool
	expectedUses []*expectedUse

	// tracked has an entry for each check in the field track of a VIP. For a check from check.lua {...}, the value is
	// the ID that [loader.trackedID] has given it, and otherwise it is empty.
	tracked map[*checkObject]string

	// leaderJob is the name of the last job that leader.run has declared, or empty if there is none.
	leaderJob string

	// definedKinds lists the kinds of check that check.define has created.
	definedKinds []string

	// singleCallLines holds the line of the call for each function that a file may call only once, such as limits.
	singleCallLines map[string]int

	// declaringItems is true once the file itself has run, and the items of data.follow are being declared.
	declaringItems bool

	// limitError is set once the policy has exceeded its limit of servers and checks, so that this is reported only
	// once.
	limitError error
}

func newDraft(own *syntax.Chunk) draft {
	return draft{
		chunks:          []*syntax.Chunk{own},
		isolationRule:   defaultIsolation,
		byKey:           map[ipvs.ServiceKey]*declaredService{},
		handlers:        map[model.EventKind][]*handler{},
		inUse:           map[*checkObject]bool{},
		tracked:         map[*checkObject]string{},
		singleCallLines: map[string]int{},
	}
}

func (ld *loader) undo() *undo.Log { return ld.rt.VM.Undo() }

// checkpoint returns a point to which the load can be rolled back. A rollback restores the draft, and frees the servers
// and timers that were counted against the policy's limits since then.
func (ld *loader) checkpoint() undo.Checkpoint {
	log := ld.undo()
	checkpoint := log.Checkpoint()
	undo.Save(log, &ld.draft)
	for _, slots := range []*host.Slots{&ld.rt.Limits.Servers, &ld.rt.Limits.Timers} {
		takenBefore := slots.Taken()
		log.Add(func() { slots.Free(slots.Taken() - takenBefore) })
	}
	return checkpoint
}

// saveField records the current value of a field of a Lua table, so that a rollback restores it.
func (ld *loader) saveField(t *lua.LTable, key lua.LValue) {
	former := t.RawGet(key)
	ld.undo().Add(func() { t.RawSet(key, former) })
}

// A declaredService is a virtual server or a monitor while the file loads.
type declaredService struct {
	at      host.Position
	service model.Service

	// servers[i] is the Lua object from which service.Servers[i] was built.
	servers []*realServer

	// isValid is true if the table of the declaration has no errors.
	isValid bool

	// checks are the default checks for its servers.
	checks []*checkObject

	// decisionInterval is how often its policy function is called even if nothing changes. Zero means never.
	decisionInterval time.Duration
}

// A serviceCall is the first half of virtual_server "ADDR" { ... }. In Lua these are two calls: the one with the
// address returns a function, which is then called with the table.
type serviceCall struct {
	at   host.Position
	addr string

	// hasTable is true after the second call.
	hasTable bool

	// everHadTable is like hasTable, but stays true if the item of data.follow that has passed the table is rolled
	// back. Otherwise the table would be reported as missing, and one invalid item would fail the whole file.
	everHadTable bool
}

func (ld *loader) declareJob(j model.Job) { ld.jobs = append(ld.jobs, j) }

// A declareFunc reads the table f of a declaration with a name, and returns the Lua object for it.
type declareFunc func(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue

// namedDeclaration returns a Lua function that is called with a name and then with a table, as in vrrp "web" { ... }.
// Error messages call the function what, and show example as a valid name.
func (ld *loader) namedDeclaration(what, example string, declare declareFunc) lua.LGFunction {
	return func(L *lua.LState) int {
		ld.rt.RequireLoading(L, what)
		name, _ := L.Get(1).(lua.LString)
		if !isOneLineName(string(name)) || L.GetTop() > 1 {
			L.RaiseError("%s: want a short name on one line and then its table, as in %[1]s %q { ... }", what, example)
		}

		secondCall := &expectedUse{
			at:   host.Here(L),
			text: what + " " + args.Show(name) + " has no table: write it after the name",
		}
		ld.expectedUses = append(ld.expectedUses, secondCall)
		readTable := func(L *lua.LState) int {
			ld.rt.RequireLoading(L, what)
			secondCall.used = true
			f := args.Optional(L, 1, what)
			declared := declare(L, secondCall.at, string(name), f)
			L.Push(declared)
			return 1
		}
		L.Push(L.NewFunction(readTable))
		return 1
	}
}

// isOneLineName reports whether a name is not empty, and can appear in a log line without being shortened or altered.
func isOneLineName(name string) bool {
	return name != "" && name == checks.OneLine(name)
}

// requireFirstCall records an error if the file has already called the Lua function what, which may be called only
// once. It returns the position of the current call.
func (ld *loader) requireFirstCall(L *lua.LState, what string) host.Position {
	ld.rt.RequireLoading(L, what)
	at := host.Here(L)
	if line := ld.singleCallLines[what]; line > 0 {
		ld.errorf(at, "%s was already called in line %d", what, line)
	}
	undo.SaveEntry(ld.undo(), ld.singleCallLines, what)
	ld.singleCallLines[what] = at.Line
	return at
}
