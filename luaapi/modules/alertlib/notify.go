package alertlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/alert/notify"
	"luavs/engine/model/problem"
	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/vm"
)

const (
	minGather    = time.Second
	defaultPause = time.Minute
	minRefresh   = time.Second

	// defaultGrace is how long a server that was added or resumed may take to start. Remedies have the same default.
	defaultGrace = time.Minute
)

// A Notifier is a declaration such as notify.mail {...}, together with the notifier that delivers its messages.
type Notifier struct {
	*notify.Notifier

	// What is the name of the Lua function that declared the notifier, such as "notify.mail".
	What string

	// At is the position of the declaration.
	At host.Position

	// Name is the Lua field name. It is no part of [notify.Notifier.Key], so that adding or changing it loses no open
	// problem.
	Name string

	// HasEmptyServices is true if the Lua field services is an empty list.
	HasEmptyServices bool

	// ActiveVersion returns the same notifier in the active version of the policy, or nil if a reload has removed it.
	ActiveVersion func() *Notifier

	host *host.Host
}

// Run is [notify.Notifier.Run], but reports an interruption as the VM does, so that it is not logged as a failure.
func (n *Notifier) Run(ctx context.Context) error {
	err := n.Notifier.Run(ctx)
	if errors.Is(err, notify.ErrCanceled) {
		return vm.ErrCanceled
	}
	return err
}

// A receiverReader reads the fields of one kind of notifier, and may add to the settings. The address identifies the
// receiver across reloads, as a URL does.
type receiverReader func(f *args.Fields, n *Notifier, s *notify.Settings) (to notify.Receiver, address string)

// receiverReaders has the functions of the Lua module.
var receiverReaders = map[string]receiverReader{
	"mail":    readMail,
	"webhook": readWebhook,
	"slack":   readSlack,
	"call":    readCall,
}

// A notifyModule is the state of the Lua module notify in one policy.
type notifyModule struct {
	host    *host.Host
	declare func(*lua.LState, *Notifier, *args.Fields)

	// These count the notifiers declared so far, in order to number those with the same ID, receiver or label.
	idCounts, receiverCounts, labelCounts map[string]int
}

// NotifyModule returns the Lua module notify. It calls declare for each notifier that the policy creates, together with
// the fields that were read, which hold any configuration errors.
func NotifyModule(h *host.Host, L *lua.LState, declare func(*lua.LState, *Notifier, *args.Fields)) *lua.LTable {
	m := &notifyModule{
		host: h, declare: declare,
		idCounts: map[string]int{}, receiverCounts: map[string]int{}, labelCounts: map[string]int{},
	}
	functions := map[string]lua.LGFunction{}
	for name, read := range receiverReaders {
		functions[name] = func(L *lua.LState) int { return m.newNotifier(L, "notify."+name, read) }
	}
	table := L.CreateTable(0, len(functions))
	return L.SetFuncs(table, functions)
}

// newNotifier implements a call such as notify.mail {...}. Its Lua result is a function that adds a note.
func (m *notifyModule) newNotifier(L *lua.LState, name string, readReceiver receiverReader) int {
	// A notifier that ships as Lua, such as notify.alertmanager, calls this module but keeps its own name.
	name = cmp.Or(host.CurrentLibraryCall(L), name)
	f := args.Optional(L, 1, name)
	n := &Notifier{What: name, At: host.Here(L), host: m.host}

	coverage := readCoverage(f)
	n.HasEmptyServices = !coverage.LacksServices && len(coverage.Services) == 0
	settings := notify.Settings{
		Kind:          name,
		SendsResolved: f.Bool("resolved", true),
		GatherPeriod:  f.Duration("gather", notify.DefaultGather, minGather),
		MinInterval:   f.Duration("pause", defaultPause, 0),
		Hash:          callback.CodeHashOf(L.Get(1)),
	}
	receiver, address := readReceiver(f, n, &settings)
	settings.Label = m.uniqueLabel(L, n)
	n.Notifier = notify.New(m.env(), settings, coverage, receiver)

	m.declare(L, n, f)
	n.Identity = m.identify(L, name, address, coverage.Services)

	const maxArguments = 1
	addNote := misuse.LimitArguments(L, name, maxArguments, L.NewFunction(n.luaAddNote))
	L.Push(addNote)
	return 1
}

func (m *notifyModule) env() notify.Env {
	h := m.host
	return notify.Env{
		Policy: h.Name, Log: h.Log, Handle: h.Handle, Store: h.Store, Elections: h.Elections(),
	}
}

// uniqueLabel returns [notify.Settings.Label]. It numbers the notifiers that one line of the policy declares.
func (m *notifyModule) uniqueLabel(L *lua.LState, n *Notifier) string {
	label := fmt.Sprintf("%s at %s", n.What, n.At)
	ordinal := increment(L, m.labelCounts, label)
	if ordinal > 1 {
		return fmt.Sprintf("%s #%d at %s", n.What, ordinal, n.At)
	}
	return label
}

// identify lets a notifier continue one with the same receiver, which has to resolve what that one has reported.
func (m *notifyModule) identify(L *lua.LState, what, address string, services []string) *identity.Declaration {
	// These settings tell apart the notifiers that share a URL, such as those of two teams at one paging service.
	table := L.OptTable(1, L.NewTable())
	settings := []lua.LValue{table.RawGetInt(1)}
	for _, field := range []string{"body", "headers", "min_severity", "ignore"} {
		settings = append(settings, table.RawGetString(field))
	}

	family := what + " " + address
	place := increment(L, m.receiverCounts, family)
	// The ID begins the keys of the notifier's records, so [notify.RecordPrefix] must match it.
	id := fmt.Sprintf("%s %08x", what, crc32.ChecksumIEEE(fmt.Append(nil, address, services)))
	idOrdinal := increment(L, m.idCounts, id)
	return m.host.Rosters.Declare(vm.Of(L).Undo(), identity.Notifier, identity.Declaration{
		Family:     family,
		Trigger:    fmt.Sprint(services),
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

// readCoverage reads the fields that select the problems to report.
func readCoverage(f *args.Fields) notify.Coverage {
	c := notify.Coverage{Services: f.Strings("services"), Grace: f.Duration("grace", defaultGrace, 0)}
	c.LacksServices = !f.Has("services")
	warning, critical := string(problem.Warning), string(problem.Critical)
	c.OnlyCritical = f.Enum("min_severity", warning, warning, critical) == critical

	known := notify.IgnorableNames()
	for _, name := range f.Strings("ignore") {
		if !slices.Contains(known, name) {
			hint := args.Hint(name, known)
			f.Mistake("ignore", "no problem has the name %q%s; docs/reference/problems.md lists them", name, hint)
		}
		c.Ignored = append(c.Ignored, problem.Name(name))
	}
	return c
}

// readBatching reads the fields refresh and batch, which suit receivers that track each alert separately.
func readBatching(f *args.Fields, s *notify.Settings) {
	s.RefreshInterval = f.Duration("refresh", 0, minRefresh)
	s.BatchSize = f.Int("batch", 0, 1, notify.MaxAlerts)
	if s.RefreshInterval > 0 && s.BatchSize == 0 {
		s.BatchSize = notify.MaxAlerts
	}
}
