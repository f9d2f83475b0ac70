package policy

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/policy/lint"
)

// A hint warns of something in a policy that is valid, but probably not intended. It never fails a load.

// likelyMillisecondsOfRecovery is the number from which a plain number in slow_start or hold_down was probably meant as
// milliseconds, not seconds. It is higher than [args.LikelyMilliseconds], because an hour is plausible there.
const likelyMillisecondsOfRecovery = 5000

// listItems is passed to [hintList.inspectCheckLookups] in place of a field name, to select the unnamed items of a
// table.
const listItems = ""

// A hintList collects hints, which are warnings about things in a policy that are valid but probably not intended. The
// VM lock guards it.
type hintList struct {
	rt      *runtime
	modules *moduleLoader
	files   *compiledFiles

	// lines holds the hints, each prefixed with its position.
	lines []string

	// forStatus holds those that luavs status and luavs reload also show.
	forStatus []string

	// listed is the set of the hints in both lists.
	listed map[listedHint]bool
}

// A listedHint is a line in one of the lists of a [hintList].
type listedHint struct {
	list *[]string
	line string
}

// add records a hint for the commands that review a policy, such as luavs check and luavs plan.
func (h *hintList) add(at host.Position, text string) {
	h.addTo(&h.lines, at, text)
}

// addForStatus records a hint that the daemon also shows while the policy is active.
func (h *hintList) addForStatus(at host.Position, text string) {
	h.add(at, text)
	h.addTo(&h.forStatus, at, text)
}

// addTo appends a hint to a list. It ignores an empty text, a duplicate, and any hint after the policy has loaded.
func (h *hintList) addTo(list *[]string, at host.Position, text string) {
	if text == "" || !h.rt.Loading.Load() {
		return
	}
	line := at.In(h.rt.Name) + ": " + text
	hint := listedHint{list, line}
	if h.listed[hint] {
		return
	}
	undo.SaveEntry(h.rt.VM.Undo(), h.listed, hint)
	h.listed[hint] = true
	undo.Save(h.rt.VM.Undo(), list)
	*list = append(*list, line)
}

// inspectCheck adds hints for a check whose program cannot start, or whose durations look like milliseconds. The
// argument t is the table of the check, and may be nil.
func (h *hintList) inspectCheck(c *checkObject, t *lua.LTable) {
	if err := c.startError(); err != nil {
		h.add(c.at, "this check cannot run on this machine: "+err.Error())
	}
	if t == nil {
		return
	}
	// A check with rules = "keepalived" comes from a keepalived configuration, whose durations are known to be seconds.
	if t.RawGetString("rules") == lua.LString("keepalived") {
		return
	}
	for _, field := range []string{"every", "timeout", "fastinter", "downinter"} {
		h.inspectDuration(c.at, field, t.RawGetString(field), args.LikelyMilliseconds)
	}
}

// inspectProgram adds a hint if a call of a function, such as "exec.run", names a program that cannot start. Otherwise
// a remedy would reveal that only during an outage, and a nightly job only at night.
func (h *hintList) inspectProgram(at host.Position, function string, call compile.ModuleCall) {
	if err := h.rt.Allow.Programs.CannotStart(function, call); err != nil {
		h.addForStatus(at, "this program cannot run on this machine: "+err.Error())
	}
}

// inspectRecovery adds a hint if slow_start or hold_down looks like milliseconds.
func (h *hintList) inspectRecovery(at host.Position, f *args.Fields) {
	for _, field := range []string{"slow_start", "hold_down"} {
		h.inspectDuration(at, field, f.Value(field), likelyMillisecondsOfRecovery)
	}
}

// inspectDuration adds a hint if a duration is a plain number of at least threshold. LuaVS reads a number as seconds,
// but users of other load balancers may mean milliseconds.
func (h *hintList) inspectDuration(at host.Position, field string, value lua.LValue, threshold lua.LNumber) {
	seconds, isNumber := value.(lua.LNumber)
	if !isNumber || seconds < threshold {
		return
	}
	duration, err := args.Duration(seconds)
	if err != nil {
		return
	}
	h.add(at, fmt.Sprintf(`%s = %v is in seconds, which makes %v; write "%[2]vms" or %[3]q`, field, seconds, duration))
}

// inspectSources adds a hint if the declared servers of a virtual server have health checks, but the servers that it
// discovers through servers_from would have none.
func (h *hintList) inspectSources(d *declaredService, f *args.Fields) {
	hasUncheckedSources := len(d.service.Sources) > 0 && !f.Has("check")
	isChecked := func(rs *realServer) bool { return len(rs.checks) > 0 }
	if hasUncheckedSources && slices.ContainsFunc(d.servers, isChecked) {
		h.add(d.at, "the servers of servers_from have no health check, "+
			"because that of a real_server is only its own; "+
			"write check = check.tcp {} or another beside servers_from, or check = {} if they need none")
	}
}

// inspectCheckLookups adds a hint where an expression such as lib.typo stands in place of a check and is nil. Lua drops
// a nil from a table silently, which would leave the server unchecked. It examines one field, or the [listItems], of
// the table that is passed to the Lua function callee.
func (h *hintList) inspectCheckLookups(at host.Position, callee, field string, f *args.Fields) {
	chunk := h.files.find(at.File)
	if chunk == nil {
		return
	}
	for _, lookup := range chunk.Lookups(at.Line, callee) {
		// Text is the expression as the user has written it, such as "lib.web".
		lastDot := strings.LastIndex(lookup.Text, ".")
		name := lookup.Text[lastDot+1:]
		// In code such as "check = options.check", a helper function passes on an argument that may well be optional.
		isPassedOn := name == "check"
		isRelevant := lookup.Field == field && !isPassedOn
		if !isRelevant || !f.Lacks(field, lookup.Item) {
			continue
		}

		exported := h.modules.exportedChecks()
		suggestion := args.Hint(name, slices.Sorted(maps.Values(exported)))
		text := fmt.Sprintf("%s is nil, so this health check is missing%s", lookup.Text, suggestion)
		h.add(host.Position{File: at.File, Line: lookup.Line}, text)
	}
}

// advise implements advise(AT, TEXT), with which the built-in Lua library adds a hint.
func (h *hintList) advise(L *lua.LState) int {
	h.add(argPosition(L, 1), L.CheckString(2))
	return 0
}

// inspectQuorumHandlers adds a hint for each handler that waits for the quorum of virtual servers that have none.
// Only a policy function or a sorry page defines a quorum.
func (h *hintList) inspectQuorumHandlers(d *draft) {
	const format = "this handler never gets %s, because a virtual server without a policy or a sorry page has no quorum; " +
		"set policy = policy.standard {}"
	// With data.follow, a virtual server with a quorum may still arrive.
	mayAnyHaveQuorum := len(d.followers) > 0 || slices.ContainsFunc(d.services, hasQuorum)

	for _, kind := range []model.EventKind{model.EventQuorumLost, model.EventQuorumGained, model.EventQuorumFound} {
		for _, handler := range d.handlers.byKind[kind] {
			canRun := mayAnyHaveQuorum
			if handler.service != nil {
				canRun = hasQuorum(d.byKey[*handler.service])
			}
			if !canRun {
				h.add(handler.at, fmt.Sprintf(format, kind))
			}
		}
	}
}

// hasQuorum is false for nil, which stands for a virtual server that is not declared.
func hasQuorum(s *declaredService) bool {
	if s == nil {
		return false
	}
	return s.service.Decider != nil || s.service.SorryPage != nil
}

// inspectObjects adds hints for the wrong use of objects in all files, and returns what their code may do to servers.
func (h *hintList) inspectObjects() (traits model.CodeTraits) {
	for _, chunk := range *h.files {
		// A file without functions has run completely, and may be a very long list.
		if len(chunk.Proto().FunctionPrototypes) == 0 {
			continue
		}
		report := lint.Inspect(chunk.Tree())
		traits.AddsServers = traits.AddsServers || report.MayAddServers
		traits.SetsWeights = traits.SetsWeights || report.MaySetWeights
		traits.AssignsWeights = traits.AssignsWeights || report.MayAssignWeights

		hintAt := func(uses []lint.Use, text func(lint.Use) string) {
			for _, use := range uses {
				h.add(host.Position{File: chunk.Name(), Line: use.Line}, text(use))
			}
		}
		hintAt(report.Fields, unknownFieldHint)
		hintAt(report.SnapshotKeys, snapshotKeyHint)
		hintAt(report.MemberKeys, memberKeyHint)
		hintAt(report.QuorumConditions, quorumConditionHint)
		for _, path := range report.JSONPaths {
			h.add(host.Position{File: chunk.Name(), Line: path.Line}, jsonPathHint(path.Text))
		}
	}
	return traits
}

func unknownFieldHint(use lint.Use) string {
	names := namesOfClass(use.Class)
	if slices.Contains(names, use.Field) {
		return ""
	}
	return fmt.Sprintf("this %s has no field %q%s, so the line raises an error when it runs",
		use.Class, use.Field, args.Hint(use.Field, names))
}

func snapshotKeyHint(use lint.Use) string {
	field := "addr"
	if use.Class == lint.Service {
		field = "name"
	}
	return fmt.Sprintf("each call of a policy function gets a new object for this %s, "+
		"so as a key it matches nothing from before; use its %s", use.Class, field)
}

func memberKeyHint(lint.Use) string {
	return "each read of members makes new objects, so as a key this one matches no other; use its addr"
}

func quorumConditionHint(lint.Use) string {
	return `quorum is "gained" or "lost", and Lua counts both as true; ` +
		"use has_quorum, or write quorum ~= nil to ask whether the policy reports one"
}

// jsonPathHint returns a hint for a malformed path of res:json, or "". It is no error, because the method json may be
// that of another object.
func jsonPathHint(path string) string {
	_, err := httpcheck.ParseJSONPath(path)
	if err == nil {
		return ""
	}
	return "the method json of a response raises an error for the malformed " + err.Error()
}

// namesOfClass returns the fields and methods of a class.
func namesOfClass(class lint.Class) (names []string) {
	switch class {
	case lint.Service:
		names = virtualServerTemplate.Names()
	case lint.Server:
		names = realServerTemplate.Names()
	case lint.Event:
		names = eventTemplate.Names()
	case lint.Stats:
		for field := range reflect.TypeFor[ipvs.Stats]().Fields() {
			names = append(names, object.Snake(field.Name))
		}
	}
	slices.Sort(names)
	return names
}
