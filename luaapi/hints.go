package luaapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/syntax"
)

// likelyMillisecondsOfRecovery is [args.LikelyMilliseconds] for slow_start and hold_down, which may take an hour.
const likelyMillisecondsOfRecovery = 5000

// A hintList has what is valid in a policy, but probably not intended. The VM lock guards it.
type hintList struct {
	rt       *runtime
	required *required
	chunkOf  func(file string) *syntax.Chunk
	lines    []string
}

// add records a hint while the policy loads, once for each line. It ignores an empty text.
func (h *hintList) add(at host.Position, text string) {
	if text == "" || !h.rt.Loading.Load() {
		return
	}
	if line := at.In(h.rt.Name) + ": " + text; !slices.Contains(h.lines, line) {
		undo.Save(h.rt.VM.Undo(), &h.lines)
		h.lines = append(h.lines, line)
	}
}

// atCheck records what will probably keep a check from working as intended. Its table may be nil.
func (h *hintList) atCheck(c *checkObject, t *lua.LTable) {
	if err := c.cannotStart(); err != nil {
		h.add(c.at, "this check cannot run on this machine: "+err.Error())
	}
	if t == nil || t.RawGetString("rules") == lua.LString("keepalived") { // whose times are seconds
		return
	}
	for _, field := range []string{"every", "timeout", "fastinter", "downinter"} {
		h.atMilliseconds(c.at, field, t.RawGetString(field), args.LikelyMilliseconds)
	}
}

// atRecovery hints at the times that [readRecovery] reads.
func (h *hintList) atRecovery(at host.Position, f *args.Fields) {
	for _, field := range []string{"slow_start", "hold_down"} {
		h.atMilliseconds(at, field, f.Value(field), likelyMillisecondsOfRecovery)
	}
}

// atMilliseconds hints at a duration that is a number of at least so many seconds.
func (h *hintList) atMilliseconds(at host.Position, field string, value lua.LValue, least lua.LNumber) {
	n, _ := value.(lua.LNumber)
	if d, err := args.Duration(n); err == nil && n >= least {
		h.add(at, fmt.Sprintf(`%s = %v is in seconds, which makes %v; write "%[2]vms" or %[3]q`, field, n, d))
	}
}

// atUncheckedSources hints at a virtual server that checks its declared servers, but not those of its sources.
func (h *hintList) atUncheckedSources(d *declaredService, f *args.Fields) {
	isChecked := func(rs *realServer) bool { return len(rs.checks) > 0 }
	if len(d.service.Sources) > 0 && !f.Has("check") && slices.ContainsFunc(d.servers, isChecked) {
		h.add(d.at, "the servers of servers_from have no health check, because that of a real_server is only its own; "+
			"write check = check.tcp {} or another beside servers_from, or check = {} if they need none")
	}
}

// atMissingChecks hints at checks such as lib.typo in the table of a call: Lua drops them in silence. They are in
// one field of the table, or are its items if field is empty.
func (h *hintList) atMissingChecks(at host.Position, callee, field string, f *args.Fields) {
	chunk := h.chunkOf(at.File)
	if chunk == nil {
		return
	}
	for _, lookup := range chunk.Lookups(at.Line, callee) {
		name := lookup.Text[strings.LastIndex(lookup.Text, ".")+1:]
		isPassedOn := name == "check" // as in check = options.check, which may well be optional
		if lookup.Field != field || isPassedOn || !f.Lacks(field, lookup.Item) {
			continue
		}
		similar := args.Hint(name, slices.Sorted(maps.Values(h.required.exportedChecks(h.rt))))
		h.add(host.Position{File: at.File, Line: lookup.Line}, fmt.Sprintf("%s is nil, so this health check is missing%s", lookup.Text, similar))
	}
}

// advise implements advise(AT, TEXT), which records a hint of luavs check.
func (h *hintList) advise(L *lua.LState) int {
	h.add(argPosition(L, 1), L.CheckString(2))
	return 0
}
