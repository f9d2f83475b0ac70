package notify

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// Module returns the module notify. declare gets each notifier, with the table that has its mistakes.
func Module(h *host.Host, L *lua.LState, declare func(*lua.LState, *Notifier, *args.Fields)) *lua.LTable {
	functions, seen, named := map[string]lua.LGFunction{}, map[string]int{}, map[string]int{}
	for name, read := range map[string]func(*args.Fields, *Notifier) (identity string){
		"mail": readMail, "webhook": readWebhook, "slack": readSlack, "call": readFunction,
	} {
		functions[name] = func(L *lua.LState) int {
			what := calledAs(L, "notify."+name)
			f := args.Optional(L, 1, what)
			n := &Notifier{
				What: what, At: host.Here(L), host: h, coverage: readCoverage(f), resolved: f.Bool("resolved", true),
				gather: f.Duration("gather", 10*time.Second, time.Second), pause: f.Duration("pause", time.Minute, 0),
			}
			id := fmt.Sprintf("%s %08x", n.What, crc32.ChecksumIEEE(fmt.Append(nil, read(f, n), n.coverage.only)))
			undo.SaveEntry(vm.Of(L).Undo(), seen, id)
			seen[id]++
			n.id = fmt.Sprint(id, " ", seen[id])
			plainName := n.String()
			undo.SaveEntry(vm.Of(L).Undo(), named, plainName)
			named[plainName]++
			n.ordinal = named[plainName]
			declare(L, n, f)
			L.Push(surplus.Limit(L, what, 1, L.NewFunction(n.tell)))
			return 1
		}
	}
	return L.SetFuncs(L.CreateTable(0, len(functions)), functions)
}

// calledAs returns the name that the policy has called: that of a notifier of the library, if one is the caller.
func calledAs(L *lua.LState, own string) string {
	caller, ok := L.GetStack(1)
	if !ok {
		return own
	}
	if _, err := L.GetInfo("S", caller, lua.LNil); err != nil {
		return own
	}
	if kind, ok := strings.CutPrefix(caller.Source, host.LibraryPrefix+"notify."); ok {
		return "notify." + strings.TrimSuffix(kind, "]")
	}
	return own
}

// readBatching reads the fields for receivers that track each alert.
func readBatching(f *args.Fields, n *Notifier) {
	n.refresh = f.Duration("refresh", 0, time.Second)
	n.batch = f.Int("batch", 0, 1, maxAlerts)
	if n.refresh > 0 && n.batch == 0 {
		n.batch = maxAlerts
	}
}

// tell is the function that a notifier returns. It takes a text or an event.
func (n *Notifier) tell(L *lua.LState) int {
	n.host.RequireActive(L, n.What)
	event, ok := L.Get(1).(*lua.LUserData)
	if !ok {
		n.addOnce(L, object.ArgText(L, 1, n.What))
		return 0
	}
	line := L.GetField(event, "kind").String()
	if slices.Contains([]string{"up", "down", "quorum_lost", "quorum_gained", "isolated", "connected", "master", "unfit", "problem", "resolved"}, line) {
		return 0 // it tells of these anyway
	}
	for _, field := range []string{"service", "server", "vip"} {
		if of := L.GetField(event, field); of != lua.LNil {
			line += " " + L.GetField(of, "name").String()
		}
	}
	n.addOnce(L, line+": "+L.GetField(event, "reason").String())
	return 0
}
