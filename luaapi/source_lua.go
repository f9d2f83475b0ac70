package luaapi

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/source"
	"luavs/luaapi/args"
)

const scriptSourceUsage = `source.lua { every = "30s", function() return { "192.168.0.1:80" } end }`

func readScriptSource(rt *runtime, f *args.Fields, s *sourceSpec) {
	s.readPauses(f, 30*time.Second, 10*time.Second)
	s.discovery.ID, s.discovery.ByPlace = "lua", true
	items := f.List()
	if len(items) != 1 || items[0].Type() != lua.LTFunction {
		f.Mistake("", "want one function, as in %s", scriptSourceUsage)
		return
	}
	s.newSource = func() engine.Source { return &scriptSource{rt, items[0].(*lua.LFunction)} }
}

// scriptSource calls a function of the policy for a list of servers.
type scriptSource struct {
	rt *runtime
	f  *lua.LFunction
}

// List implements [engine.Source]. The function returns a list, or nil and a
// reason.
func (s *scriptSource) List(ctx context.Context) (listing engine.Listing, err error) {
	reason := ""
	err = s.rt.call(ctx, s.f, func(*lua.LState) []lua.LValue { return nil }, func(L *lua.LState, results []lua.LValue) (err error) {
		results = append(results, lua.LNil, lua.LNil)
		if lua.LVIsFalse(results[0]) && lua.LVCanConvToString(results[1]) {
			reason = results[1].String()
			return nil
		}
		listing.Members, err = ReadMembers(L, results[0])
		return err
	})
	if reason != "" {
		return listing, errors.New(checks.OneLine(reason))
	}
	return listing, withCallPath(err)
}

// ReadMembers reads a list of servers as the function of source.lua returns it.
func ReadMembers(L *lua.LState, list lua.LValue) ([]engine.Member, error) {
	t, ok := list.(*lua.LTable)
	if !ok {
		return nil, fmt.Errorf(`the function returned %s; want a list of servers such as { "192.168.0.1:80" }, or nil and a reason`, args.Show(list))
	}
	f := args.Table(L, t, "source.lua")
	var members []engine.Member
	for i, item := range f.List() {
		m, err := listedMember(item)
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", i+1, err)
		}
		members = append(members, m)
	}
	return members, joinMistakes(f.Done())
}

// listedMember reads a server of a list: "ADDR:PORT", { "ADDR:PORT", weight = 3 }
// or the same with a field addr, as lists in JSON have it.
func listedMember(item lua.LValue) (m engine.Member, err error) {
	t, ok := item.(*lua.LTable)
	if !ok {
		m.Weight = 1
		m.Addr, err = listedAddr(item)
		return m, err
	}
	f := args.Table(nil, t, "source.lua")
	addr := f.Value("addr")
	if addr == lua.LNil {
		addr = append(f.List(), lua.LNil)[0]
	}
	m.Name, m.Weight = f.String("name", ""), f.Int("weight", 1, 0, math.MaxInt32)
	port := f.Int("port", 0, 1, math.MaxUint16)
	if mistakes := f.Done(); len(mistakes) > 0 {
		return m, errors.New(mistakes[0].Text)
	}
	if m.Addr, err = listedAddr(addr); err != nil || port == 0 {
		return m, err
	}
	if m.Addr.Port() != 0 {
		return m, fmt.Errorf("field \"port\": the address %v already has one", m.Addr)
	}
	m.Addr = netip.AddrPortFrom(m.Addr.Addr(), uint16(port))
	return m, nil
}

func listedAddr(v lua.LValue) (netip.AddrPort, error) {
	text, ok := v.(lua.LString)
	if !ok {
		return netip.AddrPort{}, fmt.Errorf(`want "192.168.0.1:80" or { "192.168.0.1:80", weight = 3 }, got %s`, args.Show(v))
	}
	return source.ParseAddr(string(text))
}
