package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/alertlib"
)

// A loader runs a policy file, and collects what it declares in a draft. It implements the Lua functions for
// declarations, such as virtual_server, except for those that belong to one of the collectors in the draft. The VM lock
// guards it.
type loader struct {
	loadEnv
	draft

	// modules loads other Lua files for require.
	modules *moduleLoader

	// standardModules holds the constructors of the Lua modules from package stdlib, by name.
	standardModules map[string]func() *lua.LTable

	// predefined holds the built-in global names to which the policy must not assign, with their values.
	predefined map[string]lua.LValue

	// replaceable holds the other built-in global names, with their values before any assignment.
	replaceable map[string]lua.LValue

	// unusedModules lists the built-in modules that were not created, because the policy does not mention them.
	unusedModules []string

	// sharedByFlag is true if the daemon has the flag --share, in which case the policy must not call share.
	sharedByFlag bool
}

// A loadEnv is shared by all code that reads declarations. It has the policy's runtime, and the means to report errors
// and warnings at the right line.
type loadEnv struct {
	rt          *runtime
	reporter    *errorReporter
	hints       *hintList
	translation *translation
}

// undo returns the log in which changes are recorded, so that they can be rolled back; see [draft].
func (e *loadEnv) undo() *undo.Log { return e.rt.VM.Undo() }

// newLoader returns the loader for a policy with the given compiled main file. It also sets the hooks through which the
// Lua modules in other packages add declarations, errors and hints.
func newLoader(rt *runtime, mainFile *compile.Chunk) *loader {
	ld := &loader{predefined: make(map[string]lua.LValue, vm.TypicalGlobals), replaceable: map[string]lua.LValue{}}
	ld.rt = rt
	ld.translation = newTranslation(ld.undo())
	ld.reporter = &errorReporter{rt: rt, translation: ld.translation, files: &ld.files, mistakes: &ld.mistakes}
	ld.modules = &moduleLoader{
		rt:         rt,
		reporter:   ld.reporter,
		files:      &ld.files,
		predefined: ld.predefined,
		internals:  ld.internals,
		userFiles:  map[string]bool{},
	}
	ld.hints = &hintList{rt: rt, modules: ld.modules, files: &ld.files, listed: map[listedHint]bool{}}

	// reset copies loadEnv into the collectors, so that must be complete by now. It also clears files.
	ld.draft.reset(ld.loadEnv)
	ld.files = compiledFiles{mainFile}

	rt.DeclareJob = ld.declareJob
	rt.DeclareHandler = ld.handlers.addOther
	rt.Note = ld.reporter.pathErrorf
	rt.NoteAll = ld.reporter.finishTable
	rt.Hint = ld.hints.add
	return ld
}

// A draft holds the declarations and errors of a policy file while it loads. It is emptied once the [Policy] is built.
//
// A part of the draft can be rolled back. With data.follow, a policy makes declarations for each item of some external
// data. An invalid item must not fail the whole policy, so only its own declarations are undone.
//
// For that, [loader.checkpoint] saves a shallow copy of the draft. The copy covers assigning to a field and appending
// to a slice, also inside the collectors. Before you change a map, or an object that an earlier call has created, save
// it with package undo.
type draft struct {
	files    compiledFiles
	mistakes LoadErrors

	// Each collector implements the Lua functions for one kind of declaration, and keeps their results.
	checks   checkCollector
	servers  serverCollector
	tracks   trackCollector
	handlers handlerCollector

	services  []*declaredService
	byKey     map[ipvs.ServiceKey]*declaredService
	jobs      []model.Job
	windows   []*window
	vips      []vrrp.Spec
	share     *cluster.Spec
	notifiers []*alertlib.Notifier
	followers []*follower

	isolationRule model.Isolation

	// maxProbes is how many checks may run concurrently, or 0 for the default.
	maxProbes int

	// serviceCalls records the calls of virtual_server, so that one that never gets its table is reported at the end.
	serviceCalls []*expectedUse

	// expectedUses does the same for other calls whose result the file must go on to use, such as vrrp "web".
	expectedUses []*expectedUse

	// leaderJob is the name of the last job that leader.run has declared, or empty if there is none. Such jobs are
	// an error if the directors cannot elect a leader, and the message needs one of them as an example.
	leaderJob string

	// firstCalls holds the position of the call for each function that a policy may call only once, such as limits.
	firstCalls map[string]host.Position

	// declaringItems is true once the file itself has run, and the items of data.follow are being declared.
	declaringItems bool
}

// reset empties the draft. It works in place, because Lua functions and the collectors keep pointers into the draft.
func (d *draft) reset(env loadEnv) {
	*d = draft{
		checks:        checkCollector{loadEnv: env, inUse: map[*checkObject]bool{}},
		servers:       serverCollector{loadEnv: env, checks: &d.checks},
		tracks:        trackCollector{loadEnv: env, checks: &d.checks, ids: map[*checkObject]string{}},
		handlers:      handlerCollector{rt: env.rt, byKind: map[model.EventKind][]*handler{}, lines: lineCounts{}},
		isolationRule: defaultIsolation,
		byKey:         map[ipvs.ServiceKey]*declaredService{},
		firstCalls:    map[string]host.Position{},
	}
}

// compiledFiles holds the compiled policy file, followed by the user's files that it has loaded with require.
type compiledFiles []*compile.Chunk

// find returns the file with the given path, or nil if it is not among them.
func (files compiledFiles) find(path string) *compile.Chunk {
	for _, chunk := range files {
		if chunk.Name() == path {
			return chunk
		}
	}
	return nil
}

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

// declareJob adds a job, which the engine runs on its schedule while the policy is active.
func (d *draft) declareJob(j model.Job) { d.jobs = append(d.jobs, j) }

// A declareFunc reads the table f of a declaration with a name, and returns the Lua object for it.
type declareFunc func(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue

// namedDeclaration returns a Lua function that is called with a name and then with a table, as in vrrp "web" { ... }.
// Error messages refer to the function as funcName, and suggest exampleName in place of an invalid name.
func (ld *loader) namedDeclaration(funcName, exampleName string, declare declareFunc) lua.LGFunction {
	return func(L *lua.LState) int {
		ld.rt.RequireLoading(L, funcName)
		name, _ := L.Get(1).(lua.LString)
		if !isOneLineName(string(name)) || L.GetTop() > 1 {
			L.RaiseError("%s: want a short name on one line and then its table, as in %[1]s %q { ... }",
				funcName, exampleName)
		}

		secondCall := &expectedUse{
			at:   host.Here(L),
			text: funcName + " " + args.Show(name) + " has no table: write it after the name",
		}
		ld.expectedUses = append(ld.expectedUses, secondCall)
		readTable := func(L *lua.LState) int {
			ld.rt.RequireLoading(L, funcName)
			secondCall.used.set()
			f := args.Optional(L, 1, funcName)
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
	return name != "" && name == textfmt.OneLine(name)
}

// requireFirstCall records an error if the policy has already called a Lua function that may be called only once. It
// returns the position of the current call.
func (ld *loader) requireFirstCall(L *lua.LState, funcName string) host.Position {
	ld.rt.RequireLoading(L, funcName)
	at := host.Here(L)
	if first := ld.firstCalls[funcName]; first.Line > 0 {
		ld.reporter.errorf(at, "%s was already called in %s", funcName, first.In(at.File))
		return at
	}

	undo.SaveEntry(ld.undo(), ld.firstCalls, funcName)
	ld.firstCalls[funcName] = at
	return at
}
