package luaapi

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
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
	"luavs/luaapi/vm"
)

// A loader is the state that the declaring functions of a policy share. The VM lock
// guards it.
type loader struct {
	rt              *runtime
	required        required
	standardModules map[string]func() *lua.LTable // the constructors of package stdlib
	predefined      map[string]lua.LValue         // the names that the policy must not assign to
	unusedModules   []string                      // the globals that were not made
	definingKind    string                        // the library's kind of check that is being defined
	sharedByFlag    bool
	hints           hintList
	translation     translation
	draft
}

// A draft has the declarations and mistakes of a policy file while it loads. It is
// released once there is a policy, whose functions need only the rest of the loader.
//
// A checkpoint saves a shallow copy of it. Before you change a map, or an object that an earlier call
// has made, save that too; see package undo.
type draft struct {
	chunks   []*syntax.Chunk // the policy's own file, then the required ones
	mistakes Mistakes

	unfinished   []*unfinished // every virtual_server ADDR, with or without its table
	services     []*declaredService
	byKey        map[ipvs.ServiceKey]*declaredService
	servers      []*realServer // all, whether a virtual server has them or not
	jobs         []engine.Job
	windows      []*window
	vips         []vrrp.Spec
	tracks       []model.Track
	tracked      map[*checkObject]string // the checks in tracks, with the ID of each check.lua
	share        *share.Spec
	leaderJob    string // the name of the last job that leader.run has declared
	handlers     map[engine.EventKind][]*handler
	checks       []checkCall // all, whether a server has them or not
	definedKinds []string    // the names that check.define has taken
	inUse        map[*checkObject]bool
	notifiers    []*notify.Notifier
	mustUse      []*mustUse
	remedyCalls  []remedyCall
	followers    []*follower
	inItems      bool // the file has run, and the items of followers are being declared

	otherHandlers []script.Handler // of windows and of file.watch

	maxProbes int // how many checks may run at once; 0 for the default

	limitError error // set once there are too many servers and checks

	isolationRule engine.Isolation
	called        map[string]int // by function, the line of its only allowed call
}

func newDraft(own *syntax.Chunk) draft {
	return draft{
		chunks: []*syntax.Chunk{own}, isolationRule: defaultIsolation, byKey: map[ipvs.ServiceKey]*declaredService{},
		handlers: map[engine.EventKind][]*handler{}, inUse: map[*checkObject]bool{}, called: map[string]int{},
		tracked: map[*checkObject]string{},
	}
}

func (ld *loader) undo() *undo.Log { return ld.rt.VM.Undo() }

// checkpoint returns a moment to which the load can be rolled back.
func (ld *loader) checkpoint() undo.Checkpoint {
	log := ld.undo()
	now := log.Checkpoint()
	undo.Save(log, &ld.draft)
	for _, slots := range []*host.Slots{&ld.rt.Limits.Servers, &ld.rt.Limits.Timers} {
		taken := slots.Taken()
		log.Add(func() { slots.Free(slots.Taken() - taken) })
	}
	return now
}

// saveField is [undo.SaveEntry] for a Lua table.
func (ld *loader) saveField(t *lua.LTable, key lua.LValue) {
	former := t.RawGet(key)
	ld.undo().Add(func() { t.RawSet(key, former) })
}

// declaredService is a virtual server as the file declares it.
type declaredService struct {
	at      host.Position
	service engine.Service
	servers []*realServer
	clean   bool // its table has no mistakes

	checks []*checkObject // of servers that have none of their own
	every  time.Duration  // the interval for additional decisions; 0 for none
}

// unfinished is a virtual server that was named and waits for its table.
type unfinished struct {
	at   host.Position
	addr string
	done bool
	used bool // it got its table, even if that was rolled back
}

func (ld *loader) declareJob(j engine.Job) { ld.jobs = append(ld.jobs, j) }

// note records a mistake at a field of the table that was passed to the call at a position.
func (ld *loader) note(at host.Position, path []string, format string, values ...any) {
	m := Mistake{File: ld.rt.Name, Text: fmt.Sprintf(format, values...)}
	column := 0
	if chunk := ld.chunkOf(at.File); chunk != nil {
		m.File = at.File
		m.Line, column = fieldPosition(chunk, at.Line, path)
	}
	ld.add(m, column)
}

// fieldPosition returns the line and column of a field. If the text does not show the
// field, it returns the position of the table around it, or of the call.
func fieldPosition(chunk *syntax.Chunk, call int, path []string) (line, column int) {
	steps := make([]any, len(path))
	for i, name := range path {
		steps[i] = name
		if n, err := strconv.Atoi(name); err == nil {
			steps[i] = n
		}
	}
	for ; len(steps) > 0; steps = steps[:len(steps)-1] {
		if line, column, ok := chunk.FieldLine(call, steps...); ok {
			return line, column
		}
	}
	return call, 0
}

// noteAll records the mistakes of a table, and reports whether there are none.
func (ld *loader) noteAll(at host.Position, f *args.Fields) bool {
	f.Suggest(ld.translation.keywords[at])
	mistakes := f.Done()
	for _, m := range mistakes {
		ld.note(at, m.Path, "%s", m.Text)
	}
	return len(mistakes) == 0
}

func (ld *loader) add(m Mistake, column int) {
	if chunk := ld.chunkOf(m.File); chunk != nil {
		m.excerpt = chunk.Excerpt(m.Line, column)
		m.Text += chunk.CommentHint(m.Line)
	}
	ld.mistakes.List = append(ld.mistakes.List, m)
}

// noteError records the error that ended the run of the file.
func (ld *loader) noteError(err error) {
	if errors.Is(err, errNoted) {
		return
	}
	m := Mistake{File: ld.rt.Name, Text: err.Error()}
	var e *vm.Error
	if errors.As(err, &e) && e.Line > 0 {
		m.File, m.Line, m.Text = e.File, e.Line, e.Message
	}
	ld.add(m, 0)
}

// named returns a Lua function that takes a name and then a table.
func (ld *loader) named(what, example string, declare func(*lua.LState, host.Position, string, *args.Fields) lua.LValue) lua.LGFunction {
	return func(L *lua.LState) int {
		ld.rt.RequireLoading(L, what)
		name, _ := L.Get(1).(lua.LString)
		if name == "" || string(name) != checks.OneLine(string(name)) || L.GetTop() > 1 {
			L.RaiseError("%s: want a short name on one line and then its table, as in %[1]s %q { ... }", what, example)
		}
		call := &mustUse{at: host.Here(L), text: what + " " + args.Show(name) + " has no table: write it after the name"}
		ld.mustUse = append(ld.mustUse, call)
		L.Push(L.NewFunction(func(L *lua.LState) int {
			ld.rt.RequireLoading(L, what)
			call.used = true
			L.Push(declare(L, call.at, string(name), args.Optional(L, 1, what)))
			return 1
		}))
		return 1
	}
}

// requireFirstCall notes a mistake if a function that may be called once is called
// again. It returns the position of the call.
func (ld *loader) requireFirstCall(L *lua.LState, what string) (at host.Position) {
	ld.rt.RequireLoading(L, what)
	at = host.Here(L)
	if before := ld.called[what]; before > 0 {
		ld.note(at, nil, "%s was already called in line %d", what, before)
	}
	undo.SaveEntry(ld.undo(), ld.called, what)
	ld.called[what] = at.Line
	return at
}

// noteRepeats notes fields that a table has twice: Lua would silently drop the first.
func (ld *loader) noteRepeats() {
	for _, chunk := range ld.chunks {
		for _, r := range chunk.Repeats() {
			ld.noteRepeat(chunk, r)
		}
	}
}

func (ld *loader) noteRepeat(chunk *syntax.Chunk, r syntax.Repeat) {
	hint := ""
	if r.Name == "check" {
		hint = " (several checks are a list: check = { check.tcp {}, check.http {} })"
	}
	ld.add(Mistake{File: chunk.Name(), Line: r.Line, Text: fmt.Sprintf("field %q is already set in line %d%s", r.Name, r.First, hint)}, r.Column)
}

// noteUnfinished notes virtual servers without a table, and unused objects. If the file
// failed, its last virtual server is probably incomplete because of that, and is not
// noted.
func (ld *loader) noteUnfinished(failed bool) {
	unfinished := ld.unfinished
	if n := len(unfinished); failed && n > 0 {
		unfinished = unfinished[:n-1]
	}
	ld.noteTablelessServices(unfinished)
	if !failed {
		ld.noteUnused()
	}
}

func (ld *loader) noteTablelessServices(named []*unfinished) {
	for _, u := range named {
		if !u.used {
			ld.note(u.at, nil, "virtual_server %q has no table: write virtual_server %q { ... }", u.addr, u.addr)
		}
	}
}

// noteStray notes objects and servers that belong to nothing.
func (ld *loader) noteStray(objects []*mustUse, servers []*realServer) {
	for _, m := range objects {
		if !m.used {
			ld.note(m.at, nil, "%s", m.text)
		}
	}
	for _, rs := range servers {
		if !rs.used && rs.dest.Addr.IsValid() {
			ld.note(rs.at, nil, "real_server %s does not belong to a virtual server", rs.dest.Addr)
			ld.readServer(ld.rt.VM.State(), rs, serverDefaults{dest: ipvs.Destination{Weight: 1}})
		}
	}
}

// noteUnused notes servers, checks and other objects that have no effect.
func (ld *loader) noteUnused() {
	ld.noteStray(ld.mustUse, ld.servers)
	if len(ld.followers) > 0 {
		return // its checks and sources may be for data that has not arrived
	}
	clean := len(ld.mistakes.List) == 0 // otherwise a misspelt field may be the reason
	exported := sync.OnceValue(func() map[*checkObject]string { return ld.required.exportedChecks(ld.rt) })
	for _, c := range ld.checks {
		if clean && !ld.inUse[c.object] && exported()[c.object] == "" {
			ld.note(c.object.at, nil, "%s is not used: assign it to the field check of a virtual server or a real server", c.what)
		}
	}
	if clean {
		ld.rt.sources.NoteUnused()
	}
	if len(ld.mistakes.List)+len(ld.services)+len(ld.jobs)+len(ld.windows)+len(ld.vips)+len(ld.handlers) == 0 && ld.share == nil {
		ld.add(Mistake{File: ld.rt.Name, Text: "declares nothing: no virtual_server, no on(), no schedule; to remove its services, delete the file (one that other files require belongs in a subdirectory)"}, 0)
	}
}
