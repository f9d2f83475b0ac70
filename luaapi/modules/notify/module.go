package notify

import (
	"cmp"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/vm"
)

const (
	defaultGather = 10 * time.Second
	minGather     = time.Second
	defaultPause  = time.Minute
	minRefresh    = time.Second
)

// A receiverReader reads the fields of one kind of notifier, and sets the send function of n. It returns a string that
// identifies the receiver across reloads, such as its URL.
type receiverReader func(f *args.Fields, n *Notifier) (identity string)

// receiverReaders has the functions of the Lua module.
var receiverReaders = map[string]receiverReader{
	"mail":    readMail,
	"webhook": readWebhook,
	"slack":   readSlack,
	"call":    readFunction,
}

// A module is the state of the Lua module notify in one policy.
type module struct {
	host    *host.Host
	declare func(*lua.LState, *Notifier, *args.Fields)

	// These count the notifiers declared so far, in order to number those with the same ID, receiver or name.
	idCounts, receiverCounts, nameCounts map[string]int
}

// Module returns the Lua module notify. It calls declare for each notifier that the policy creates, together with the
// fields that were read, which hold any configuration errors.
func Module(h *host.Host, L *lua.LState, declare func(*lua.LState, *Notifier, *args.Fields)) *lua.LTable {
	m := &module{host: h, declare: declare, idCounts: map[string]int{}, receiverCounts: map[string]int{}, nameCounts: map[string]int{}}
	functions := map[string]lua.LGFunction{}
	for name, read := range receiverReaders {
		functions[name] = func(L *lua.LState) int { return m.newNotifier(L, "notify."+name, read) }
	}
	table := L.CreateTable(0, len(functions))
	return L.SetFuncs(table, functions)
}

// newNotifier implements a call such as notify.mail {...}. Its Lua result is a function that adds a note.
func (m *module) newNotifier(L *lua.LState, name string, readReceiver receiverReader) int {
	// A notifier that ships as Lua, such as notify.alertmanager, calls this module but keeps its own name.
	name = cmp.Or(host.CurrentLibraryCall(L), name)
	f := args.Optional(L, 1, name)
	n := &Notifier{
		What:          name,
		At:            host.Here(L),
		host:          m.host,
		coverage:      readCoverage(f),
		sendsResolved: f.Bool("resolved", true),
		gatherPeriod:  f.Duration("gather", defaultGather, minGather),
		minInterval:   f.Duration("pause", defaultPause, 0),
		unfitNotes:    map[string]string{},
	}
	n.settings = callback.CodeHashOf(L.Get(1))
	n.lineage = newLineage(n)
	receiver := readReceiver(f, n)

	n.ordinal = increment(L, m.nameCounts, n.String())
	m.declare(L, n, f)
	n.identity = m.identify(L, n, receiver)

	const maxArguments = 1
	addNote := misuse.LimitArguments(L, name, maxArguments, L.NewFunction(n.luaAddNote))
	L.Push(addNote)
	return 1
}

// identify lets a notifier continue one with the same receiver, which has to resolve what that one has reported.
func (m *module) identify(L *lua.LState, n *Notifier, receiver string) *identity.Declaration {
	// These settings tell apart the notifiers that share a URL, such as those of two teams at one paging service.
	table := L.OptTable(1, L.NewTable())
	settings := []lua.LValue{table.RawGetInt(1)}
	for _, field := range []string{"body", "headers", "min_severity", "ignore"} {
		settings = append(settings, table.RawGetString(field))
	}

	family := n.What + " " + receiver
	place := increment(L, m.receiverCounts, family)
	id := fmt.Sprintf("%s %08x", n.What, checksum(fmt.Sprint(receiver, n.coverage.services)))
	idOrdinal := increment(L, m.idCounts, id)
	return m.host.Rosters.Declare(vm.Of(L).Undo(), identity.Notifier, identity.Declaration{
		Family:     family,
		Trigger:    fmt.Sprint(n.coverage.services),
		CodeHash:   callback.CodeHashOf(settings...),
		Place:      place,
		DefaultKey: fmt.Sprintf("%s %d", id, idOrdinal),
	})
}

// increment raises a counter and returns its new value. The change is undone if the declaration is rolled back.
func increment(L *lua.LState, counts map[string]int, key string) int {
	undo.SaveEntry(vm.Of(L).Undo(), counts, key)
	counts[key]++
	return counts[key]
}

// readBatching reads the fields refresh and batch, which suit receivers that track each alert separately.
func readBatching(f *args.Fields, n *Notifier) {
	n.refreshInterval = f.Duration("refresh", 0, minRefresh)
	n.batchSize = f.Int("batch", 0, 1, maxAlerts)
	if n.refreshInterval > 0 && n.batchSize == 0 {
		n.batchSize = maxAlerts
	}
}
