package policy

import (
	"regexp"
	"slices"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/halib"
	"luavs/luaapi/modules/joblib"
)

// A remedy keeps its identity across edits, and with it the records in which it counts its runs.

// A remedyCall describes one call of remedy {...}. The Go functions behind lib/remedy.lua take it as the argument REMEDY.
type remedyCall struct {
	at      host.Position
	handler *lua.LFunction
	pause   joblib.PauseSwitch

	// identity stands for the remedy on this director, and shared for the cases that all directors have in common. They
	// are the same if the field once is set, because all cases are then of one sort.
	identity, shared remedyIdentity

	// runs are those of the shared cases on all directors.
	runs *halib.Repairs

	// title is the name under which its errors are recorded.
	title string

	// lacksPer is true if the field per is not set, which says whether the limits apply to a server or to a machine.
	lacksPer bool

	// lacksOnce is true if the field once is not set, which is neither true nor false.
	lacksOnce bool
}

// A remedyIdentity is the entry of a remedy in one roster.
type remedyIdentity struct {
	*identity.Declaration
	kind identity.Kind
}

// prefix begins the keys of cases in the store. Keys under "remedy/" stay on this director, whereas those under
// "remedy once/" are shared with the others.
func (id remedyIdentity) prefix() string {
	if id.kind == identity.OnceRemedy {
		return "remedy once/" + id.Key() + "/"
	}
	return "remedy/" + id.Key() + "/"
}

// declare implements declare_remedy(AT, FACTS), which returns a REMEDY. See lib/remedy.lua for the table FACTS.
func (r *remedies) declare(L *lua.LState) int {
	facts := L.CheckTable(2)
	options := facts.RawGetString("options").(*lua.LTable)
	number := int(lua.LVAsNumber(facts.RawGetString("number")))
	call := &remedyCall{
		at:       argPosition(L, 1),
		handler:  facts.RawGetString("handler").(*lua.LFunction),
		lacksPer: lua.LVAsBool(facts.RawGetString("lacks_per")),
	}
	call.title = "remedy at " + call.at.String()
	declared := identity.Declaration{
		Name:       lua.LVAsString(facts.RawGetString("name")),
		CodeHash:   callback.CodeHashOf(options.RawGetInt(1), options),
		Place:      number,
		DefaultKey: strconv.Itoa(number),
		NeedsName:  true,
		At:         call.at,
	}

	once := facts.RawGetString("once")
	call.lacksOnce = once == lua.LNil
	kind := identity.Remedy
	if once == lua.LTrue {
		kind = identity.OnceRemedy
	}
	call.identity = r.identify(kind, declared)
	call.shared = call.identity
	if call.lacksOnce {
		declared.NeedsName = false // One hint is enough.
		call.shared = r.identify(identity.OnceRemedy, declared)
	}

	if r.rt.Loading.Load() {
		hasSameName := func(other *remedyCall) bool { return other.identity.Name == declared.Name }
		if declared.Name != "" && slices.ContainsFunc(r.calls, hasSameName) {
			r.rt.Note(call.at, []string{"name"}, `field "name": another remedy is already named %q`, declared.Name)
		}
		call.title += r.lines.nextSuffix(r.rt.VM.Undo(), call.title)
		undo.Save(r.rt.VM.Undo(), &r.calls)
		r.calls = append(r.calls, call)
	}
	call.pause = joblib.PauseSwitch{Values: r.rt.storedValues(), Kind: model.PauseRemedy, Name: declared.Name, Identity: call.prefix}
	call.runs = halib.NewRepairs(r.rt.Host, call.shared.prefix)
	L.Push(&lua.LUserData{Value: call})
	return 1
}

// identify adds a remedy to a roster. One that running code creates only gets a key.
func (r *remedies) identify(kind identity.Kind, declared identity.Declaration) remedyIdentity {
	id := remedyIdentity{kind: kind}
	switch {
	case r.rt.Loading.Load():
		id.Declaration = r.rt.Rosters.Declare(r.rt.VM.Undo(), kind, declared)
	case declared.Name != "":
		id.Declaration = &identity.Declaration{DefaultKey: "named " + declared.Name}
	default:
		key := r.rt.Rosters.LateKey(kind, declared.Family, declared.DefaultKey)
		id.Declaration = &identity.Declaration{DefaultKey: key}
	}
	return id
}

// argRemedy returns the first argument, which must be a result of declare_remedy.
func argRemedy(L *lua.LState) *remedyCall { return L.CheckUserData(1).Value.(*remedyCall) }

// prefix identifies the remedy among all remedies of the policy, and begins the keys of the cases that are not shared.
func (c *remedyCall) prefix() string { return c.identity.prefix() }

// remedyPrefix implements prefix(REMEDY).
func remedyPrefix(L *lua.LState) int {
	L.Push(lua.LString(argRemedy(L).prefix()))
	return 1
}

// sharedRemedyPrefix implements shared_prefix(REMEDY), which begins the keys of the shared cases.
func sharedRemedyPrefix(L *lua.LState) int {
	L.Push(lua.LString(argRemedy(L).shared.prefix()))
	return 1
}

// election names the job whose leader repairs the shared cases in a cluster. Without the field once, that is the one
// behind vs.in_charge, so that a remedy which tests this is not left to a director on which it is false.
func (c *remedyCall) election() string {
	if c.lacksOnce {
		return servicesJob
	}
	return "remedy " + c.shared.Key()
}

// isRemedyPaused implements paused(REMEDY).
func isRemedyPaused(L *lua.LState) int {
	L.Push(lua.LBool(argRemedy(L).pause.Get() != nil))
	return 1
}

// isRegistered reports whether the remedy is itself a handler. Otherwise the policy calls it from its own code.
func (c *remedyCall) isRegistered() bool { return c.identity.Trigger != "" }

const (
	// remedyKeyPattern matches the result of [remedyIdentity.prefix].
	remedyKeyPattern = `remedy(?: once)?/(?:\d+(?:\+\w+)*|named .+?)/`

	// remedySubjectPattern matches the name of a remedy's case, which is an IPv4 or IPv6 address or one of a few phrases.
	remedySubjectPattern = `\d+\.\d+\.\d+\.\d+|\[?[\da-f]*:[\da-f]*:|virtual_server |vip |firewall mark$|policy$`
)

var remedyRecordName = regexp.MustCompile(`^(` + remedyKeyPattern + `)(?:` + remedySubjectPattern + `)`)

// remedyRecordPrefix is the [store.RecordForm] of the records in which remedies count their runs.
func remedyRecordPrefix(name string) string {
	match := remedyRecordName.FindStringSubmatch(name)
	if match == nil {
		return ""
	}
	return match[1]
}
