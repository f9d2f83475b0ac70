package policy

import (
	"context"
	"net/netip"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// resumeServer implements rs:resume(why [, options]) and rs:resume { why = ..., owner = ..., all = ... }, which end drains
// and maintenance. The Lua method returns true, or nil and an error message. If other owners still keep the server out
// of rotation, true is followed by a message that names them.
func resumeServer(L *lua.LState, rs *realServer) int {
	rs.rt.RequireActive(L, "resume")
	request := readResumption(L, rs)

	var remaining []model.AdminState
	resultCount := rs.change(L, "resume", func(ctx context.Context) (err error) {
		// This takes the server off the list of those that the task would leave out of rotation if it were cancelled.
		const needsResume = false
		work.NoteServer(ctx, rs.describeInService(), needsResume)
		remaining, err = rs.rt.Handle.ResumeAdminStates(ctx, rs.service, rs.dest.Addr, request)
		return err
	})

	// A caller that names an owner expects that other owners may remain, and needs no warning.
	if request.Owner == "" {
		rs.rt.resumeWarnings.report(rs, remaining, request.Where)
	}
	if len(remaining) == 0 {
		return resultCount
	}
	L.Push(lua.LString("still kept out by " + describeHolders(remaining)))
	return resultCount + 1
}

// readResumption reads the arguments of rs:resume.
func readResumption(L *lua.LState, rs *realServer) model.Resumption {
	request := readReasonAndOptions(L, "resume", readResumeFields)
	mandate := work.MandateOf(vm.Context(L))
	request.OwnOnly = !mandate.Covers(rs.service, rs.dest.Addr)
	// A method that is passed directly to pcall or spawn has no calling line.
	if at := host.Here(L); at.Line > 0 {
		request.Where = at.String()
	}
	return request
}

func readResumeFields(f *args.Fields) model.Resumption {
	request := model.Resumption{
		Why:   textfmt.OneLine(f.String("why", "")),
		Owner: readOwner(f),
		All:   f.Bool("all", false),
	}
	if request.All && request.Owner != "" {
		f.Mistake("all", "it ends the drains of all owners, so it cannot be combined with owner")
	}
	return request
}

// maxNamedHolders limits how many owners a message names.
const maxNamedHolders = 3

// describeHolders lists the owners of drains and maintenance with their reasons, as in "operator (bad disk)". It
// returns "" if there are none.
func describeHolders(adminStates []model.AdminState) string {
	var holders []string
	for _, m := range adminStates {
		holders = append(holders, string(m.Owner)+" ("+m.WhyText()+")")
	}
	return textfmt.ShortList(holders, maxNamedHolders, ", ")
}

// resumeWarnings suppresses repeated warnings about servers that stay out of rotation after rs:resume, since a job may
// repeat that call every few seconds. The VM lock guards it.
type resumeWarnings struct {
	// holders has the result of [describeHolders] that was last logged for each server.
	holders map[serverInService]string
}

// A serverInService identifies a real server within one virtual server.
type serverInService struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// report warns that a server stays out of rotation after the rs:resume at the position where. It logs nothing if no
// admin states remain, or the same as in the last warning.
func (w *resumeWarnings) report(rs *realServer, remaining []model.AdminState, where string) {
	holders := describeHolders(remaining)
	key := serverInService{service: rs.service, addr: rs.dest.Addr}
	if holders == "" {
		delete(w.holders, key)
		return
	}
	if w.holders[key] == holders {
		return
	}

	if w.holders == nil {
		w.holders = map[serverInService]string{}
	}
	w.holders[key] = holders
	rs.rt.Log().Warn("resumed server stays out of rotation",
		"service", rs.service, "server", rs.dest.Addr, "owners", holders, "at", where, "advice", resumeAdvice(remaining))
}

// resumeAdvice says how a policy can end the admin states that a resume has left.
func resumeAdvice(remaining []model.AdminState) string {
	isOfWindow := func(m model.AdminState) bool { return m.Owner.Kind() == model.OwnerWindow }
	if slices.ContainsFunc(remaining, isOfWindow) {
		return "no resume overrides a window; wait for its end, or edit it"
	}
	isOfClosure := func(m model.AdminState) bool { return m.Owner.Kind() == model.OwnerClosure }
	if slices.ContainsFunc(remaining, isOfClosure) {
		return "no resume overrides a closure; the server returns when its virtual server is reopened"
	}
	return "to end what others have set too, call rs:resume { all = true }"
}
