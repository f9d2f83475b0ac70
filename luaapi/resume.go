package luaapi

import (
	"context"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/vm"
)

// resumeServer implements rs:resume(), rs:resume { owner = ... } and rs:resume { all = true }. It returns nil and a
// reason if it fails, and otherwise true, followed by who still keeps the server out of rotation, if anyone does.
func resumeServer(L *lua.LState, rs *realServer) int {
	rs.rt.RequireActive(L, "resume")
	request := readResumption(L)
	var remaining []model.Mark
	results := rs.change(L, "resume", func(ctx context.Context) (err error) {
		rs.noteOut(ctx, false)
		remaining, err = rs.rt.Handle.ResumeMarks(ctx, rs.service, rs.dest.Addr, request)
		return err
	})
	holders := describeHolders(remaining)
	// A call that names an owner expects that others may remain.
	if request.Owner == "" {
		rs.rt.heldServers.report(rs, holders, request.Where)
	}
	if holders == "" {
		return results
	}
	L.Push(lua.LString("still kept out by " + holders))
	return results + 1
}

// readResumption reads the options of rs:resume.
func readResumption(L *lua.LState) model.Resumption {
	// A job runs whatever an operator has done meanwhile, so it must not undo that unless it says so.
	request := model.Resumption{OwnOnly: work.IsScheduled(vm.Context(L))}
	if at := host.Here(L); at.Line > 0 { // A call through pcall or spawn has no line.
		request.Where = at.String()
	}
	f := args.Table(L, surplus.LastTable(L, "resume", 2), "resume")
	request.Owner = readOwner(f)
	request.All = f.Bool("all", false)
	if !f.Has("owner") && !f.Has("all") {
		if mistakes := f.Done(); len(mistakes) > 0 { // Released versions accept any other table.
			surplus.Warn(L, "resume", args.Join(mistakes))
		}
		return request
	}
	if request.All && request.Owner != "" {
		f.Mistake("all", "it ends the drains of all owners, so it cannot be combined with owner")
	}
	f.Raise()
	return request
}

// maxNamedHolders limits how many owners a message names.
const maxNamedHolders = 3

// describeHolders lists the owners of marks with their reasons, as in "operator (bad disk)".
func describeHolders(marks []model.Mark) string {
	var holders []string
	for _, m := range marks {
		holders = append(holders, string(m.Owner)+" ("+m.WhyText()+")")
	}
	return check.ShortList(holders, maxNamedHolders, ", ")
}

// heldServers remembers who kept each server out of rotation at its last rs:resume, so that a job that repeats
// the call logs this once. The VM lock guards it.
type heldServers struct {
	holders map[heldServer]string
}

type heldServer struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// report logs that a server stays out of rotation, unless the holders are empty or the same as last time.
func (h *heldServers) report(rs *realServer, holders, where string) {
	key := heldServer{rs.service, rs.dest.Addr}
	if holders == "" {
		delete(h.holders, key)
		return
	}
	if h.holders[key] == holders {
		return
	}
	if h.holders == nil {
		h.holders = map[heldServer]string{}
	}
	h.holders[key] = holders
	rs.rt.Log().Warn("resumed server stays out of rotation", "service", rs.service, "server", rs.dest.Addr, "owners", holders, "at", where)
}
