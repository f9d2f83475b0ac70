package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
)

// Lua accepts a declaration that lacks its second half, and a value that is created and then dropped. In a policy both
// are almost always errors, such as a server that would get no clients, so this file reports them when the load ends.

// reportIncomplete reports virtual servers without a table, and objects that nothing uses. If runFailed is true, a Lua
// error has ended the file early. What is probably just a consequence of that is then omitted: the missing table of the
// last virtual server, and all unused objects.
func (ld *loader) reportIncomplete(runFailed bool) {
	calls := ld.serviceCalls
	if runFailed && len(calls) > 0 {
		calls = calls[:len(calls)-1]
	}
	reportMissingUses(ld.reporter, calls)
	if !runFailed {
		ld.reportUnused()
	}
}

// reportUnused reports servers, checks and sources that have no effect, and a file that declares nothing at all.
func (ld *loader) reportUnused() {
	reportMissingUses(ld.reporter, ld.expectedUses)
	ld.servers.reportUnattached(ld.servers.created)
	// With data.follow, unused checks and sources may be meant for items that have not arrived yet.
	if len(ld.followers) > 0 {
		return
	}
	// Another error, such as a misspelt field, may be the reason why something is unused.
	if len(ld.mistakes.List) > 0 {
		return
	}

	ld.checks.reportUnused(ld.modules)
	ld.rt.sources.NoteUnused()
	if len(ld.mistakes.List) == 0 && ld.declaresNothing() {
		ld.reporter.add(LoadError{File: ld.rt.Name, Text: describeEmptyPolicy(ld.hints.lines)}, unknownColumn)
	}
}

// describeEmptyPolicy includes the hints, because one may name the cause, and a rejected policy shows none otherwise.
func describeEmptyPolicy(hints []string) string {
	text := "declares nothing: no virtual_server, no on(), no schedule; to remove its services, " +
		"delete the file (one that other files require belongs in a subdirectory)"
	for _, hint := range hints {
		text += "; hint: " + hint
	}
	return text
}

// declaresNothing reports whether the policy would have no effect.
func (d *draft) declaresNothing() bool {
	declarations := len(d.services) + len(d.jobs) + len(d.windows) + len(d.vips) + len(d.handlers.byKind)
	return declarations == 0 && d.share == nil
}

// mayDeclareServices reports whether the policy has called virtual_server or data.follow.
func (d *draft) mayDeclareServices() bool {
	return len(d.services)+len(d.serviceCalls)+len(d.followers) > 0
}

// A useMark records that the policy has used a value. It survives the rollback of an item of data.follow, so that one
// invalid item cannot fail the whole file by leaving the value unused.
type useMark struct{ isSet bool }

func (m *useMark) set() { m.isSet = true }

// An expectedUse stands for a Lua value that has no effect until the policy uses it, such as the result of vrrp "web"
// before its table. It is an error if the value is still unused at the end of the file.
type expectedUse struct {
	at host.Position

	// text is the error message for an unused value.
	text string

	used useMark
}

// expectUse implements expect(AT, TEXT) for the built-in Lua library. Unless use(AT) is called while the policy loads,
// TEXT is reported as an error at AT.
func (d *draft) expectUse(L *lua.LState) int {
	call := argCall(L, 1)
	call.text = L.CheckString(2)
	d.expectedUses = append(d.expectedUses, call)
	return 0
}

// useCall implements use(AT); see [draft.expectUse].
func useCall(L *lua.LState) int {
	argCall(L, 1).used.set()
	return 0
}

// reportMissingUses reports the expected uses that did not happen.
func reportMissingUses(r *errorReporter, expected []*expectedUse) {
	for _, use := range expected {
		if !use.used.isSet {
			r.errorf(use.at, "%s", use.text)
		}
	}
}
