package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/pool/discovery"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
)

// With the object that t:server returns, a test says how a server behaves, and reads its state. A step that names a port
// or a check that no policy has used gets a remark.

// simulated is what t:server returns: all servers with a name or an address.
type simulated struct {
	*test
	name  string
	addrs []netip.AddrPort
}

// resolve returns the addresses of servers with a name. An address is accepted if a real server is on its
// machine, or if there is none yet.
func (w *world) resolve(name string) (found []netip.AddrPort, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	given, notAddr := discovery.ParseAddr(name)
	if notAddr == nil && len(w.serverNames) == 0 {
		return []netip.AddrPort{given}, nil
	}
	for addr, known := range w.serverNames {
		if addr.Addr() == given.Addr() {
			return []netip.AddrPort{given}, nil
		}
		if known == name {
			found = append(found, addr)
		}
	}
	if names := slices.Compact(slices.Sorted(maps.Values(w.serverNames))); len(names) == 0 {
		err = fmt.Errorf("unknown server %q: before t:load, only addresses are known", name)
	} else if len(found) == 0 {
		err = fmt.Errorf("unknown server %q%s; there are %s", name, args.Hint(name, names), strings.Join(names[:min(20, len(names))], ", "))
	}
	return found, err
}

// addressesOf is like [world.resolve], which knows one name of each address, but also finds the names that it has in
// other virtual servers.
func (d *director) addressesOf(name string) ([]netip.AddrPort, error) {
	found, err := d.resolve(name)
	for _, srv := range d.serversNamed(name) {
		found = appendNew(found, netip.MustParseAddrPort(srv.Addr))
	}
	if len(found) == 0 {
		return nil, err
	}
	return found, nil
}

// servers returns the present servers of all virtual servers and monitors.
func (d *director) servers() (all []status.ServerStatus) {
	for _, service := range d.services() {
		all = append(all, service.Servers...)
	}
	return all
}

// serversNamed returns the present servers that have been given a name.
func (d *director) serversNamed(name string) []status.ServerStatus {
	return slices.DeleteFunc(d.servers(), func(srv status.ServerStatus) bool { return srv.Name != name || srv.Name == srv.Addr })
}

func findServer(L *lua.LState, t *test) int {
	name := object.ArgText(L, 2, "t:server")
	addrs, err := t.lb().addressesOf(name)
	raise(L, "t:server", err)
	L.Push(t.objects.Object(L, simulated{t, name, addrs}))
	return 1
}

func serverClass() object.Class[simulated] {
	methods := map[string]func(*lua.LState, simulated) int{
		"answers": func(L *lua.LState, s simulated) int {
			reply := s.argReply(L, 2, "answers")
			s.recorder.noteServer(s, reply, L.Get(2))
			return s.become(L, "answers", behaviour{Reply: reply, hasReply: true})
		},
		"fails": func(L *lua.LState, s simulated) int {
			return s.become(L, "fails", argFailure(L))
		},
		"connections": setConnections, "stats": setStats, "reports": sendReport, "fails_clients": failClients, "remove": removeServer,
	}
	for name, reach := range map[string]check.Reach{"recovers": check.Answers, "hangs": check.Hangs, "refuses": check.Refuses, "dies": check.Dead} {
		methods[name] = func(L *lua.LState, s simulated) int {
			return s.become(L, name, behaviour{Reply: check.Reply{Reach: reach}, isHostDead: reach == check.Dead})
		}
	}
	for _, do := range []string{request.DoDrain, request.DoMaintenance, request.DoResume} {
		methods[do] = func(L *lua.LState, s simulated) int {
			return s.order(L, do, readOrder(L, request.Command{Do: do, Server: s.name}))
		}
	}
	return object.Class[simulated]{
		Name: "server", Methods: methods, Print: func(s simulated) string { return s.name },
		Fields: map[string]func(*lua.LState, simulated) lua.LValue{"state": stateOf, "suspect": isSuspect},
	}
}

// argFailure reads the arguments of fails([REASON [, CHECK]]).
func argFailure(L *lua.LState) behaviour {
	return behaviour{failure: object.TextOr(L, 2, "fails", "failure simulated by the test"), failingChecks: object.TextOr(L, 3, "fails", "")}
}

// readOrder adds to an order a reason, the fields of a table such as { owner = "deploy", duration = "1h" }, or both.
func readOrder(L *lua.LState, order request.Command) request.Command {
	first, isTable := L.Get(2).(*lua.LTable)
	if !isTable {
		first = L.CreateTable(0, 1)
		first.RawSetString("why", lua.LString(object.TextOr(L, 2, order.Do, "")))
	}
	return misuse.ReadWithOptions(L, order.Do, first, 3, func(f *args.Fields) request.Command {
		o := order
		o.Why, o.Owner = f.String("why", ""), f.String("owner", "")
		if o.Do != request.DoResume && f.Has("duration") {
			o.For = f.Duration("duration", 0, time.Millisecond).String()
		}
		return o
	})
}

func (s simulated) become(L *lua.LState, what string, b behaviour) int {
	if s.only != nil {
		L.RaiseError("%s: a server behaves alike for both directors; use t:server, or %s:loses_servers()", what, s.only.name)
	}
	s.add("test: %s %s", s.name, what)
	s.serverSteps = appendRecent(s.serverSteps, serverStep{s, b.failingChecks})
	for _, addr := range s.addrs {
		s.setBehaviour(addr, b)
	}
	if b.isHostDead {
		s.clients.cutServer(s.is)
	}
	return 0
}

func (s simulated) is(addr netip.AddrPort) bool {
	return slices.Contains(s.addrs, addr) || slices.Contains(s.addrs, netip.AddrPortFrom(addr.Addr(), 0))
}

// command does what an operator would with luavs.
func (t *test) command(L *lua.LState, what string, send func(*process) error) int {
	return t.do(L, what, func() error {
		p, err := t.lb().mustRun()
		if err != nil {
			return err
		}
		defer pass(0)
		return send(p)
	})
}

// order sends an operator command to a daemon.
func (t *test) order(L *lua.LState, what string, o request.Command) int {
	return t.command(L, what, func(p *process) error { return p.command(request.Submission{Command: o}) })
}

// addServer implements t:add(SERVICE, ADDR [, options]), which is luavs add.
func addServer(L *lua.LState, t *test) int {
	const what = "t:add"
	o := request.Command{Do: request.DoAdd, Service: object.ArgText(L, 2, what), Server: object.ArgText(L, 3, what)}
	f := args.Optional(L, 4, what)
	o.Name, o.Weight = f.String("name", ""), new(f.Int("weight", 1, 0, math.MaxInt32))
	f.Raise()
	if _, err := discovery.ParseAddr(o.Server); err != nil {
		L.RaiseError(`%s: want an address such as "192.168.0.3:80", because tests resolve no names, got %q`, what, o.Server)
	}
	return t.order(L, what, o)
}

// closeService implements t:close(SERVICE [, options]), which is luavs close.
func closeService(L *lua.LState, t *test) int {
	const what = "t:close"
	o := request.Command{Do: request.DoClose, Service: object.ArgText(L, 2, what)}
	f := args.Optional(L, 3, what)
	o.Why = f.String("why", "")
	if f.Has("duration") {
		o.For = f.Duration("duration", 0, time.Millisecond).String()
	}
	if f.Has("deadline") {
		o.Deadline = f.Duration("deadline", 0, 0).String()
	}
	if f.Has("keep") {
		o.Keep = f.Value("keep").String()
	}
	f.Raise()
	return t.order(L, what, o)
}

// reopenService implements t:reopen(SERVICE), which is luavs reopen.
func reopenService(L *lua.LState, t *test) int {
	const what = "t:reopen"
	return t.order(L, what, request.Command{Do: request.DoReopen, Service: object.ArgText(L, 2, what)})
}

// removeServer implements s:remove(), which is luavs remove.
func removeServer(L *lua.LState, s simulated) int {
	return s.order(L, request.DoRemove, request.Command{Do: request.DoRemove, Server: s.name})
}

func sendReport(L *lua.LState, s simulated) int {
	r := request.Report{Server: s.name, Outcome: object.ArgText(L, 2, "reports")}
	f := args.Optional(L, 3, "reports")
	r.Text, r.Weight, r.Check = f.String("text", ""), f.String("weight", ""), f.String("check", "")
	f.Raise()
	s.add("test: %s reports %s", s.name, r.Outcome)
	return s.command(L, "reports", func(*process) (err error) {
		s.endOwnReports()
		// Reports are not replicated, so a server sends them to each director.
		for _, d := range s.reached() {
			if p := d.running(); p != nil {
				_, failure := p.Engine.Report(p.ctx, r)
				err = cmp.Or(err, failure)
			}
		}
		return err
	})
}

// endOwnReports stops the automatic reports of each selected server, and leaves the rest of its behaviour as it is.
func (s simulated) endOwnReports() {
	for _, srv := range s.lb().servers() {
		addr, _ := netip.ParseAddrPort(srv.Addr)
		if s.is(addr) {
			b := s.behaviourAt(addr)
			b.isReportedByTest = true
			s.setBehaviour(addr, b)
		}
	}
}

func setConnections(L *lua.LState, s simulated) int {
	active, inactive, found := uint32(max(0, L.CheckInt(2))), uint32(max(0, L.OptInt(3, 0))), false
	for _, lb := range s.reached() {
		for _, e := range lb.kernel.table() {
			// Connections that have ended must not linger on a former master.
			knowsThem := s.only != nil || lb.getsClients(e.ServiceKey) || lb.syncsAs(ipvs.Backup) || active+inactive == 0
			for _, d := range e.Destinations {
				if knowsThem && s.is(d.Addr) {
					found = lb.kernel.SetConnections(e.ServiceKey, d.Addr, active, inactive) == nil
				}
			}
		}
	}
	if !found && active+inactive > 0 {
		L.RaiseError(`connections: %s is not in the IPVS table; after t:load, its checks need a t:wait`, s.name)
	}
	s.add("test: %s has %d connections", s.name, active)
	return 0
}

// stateOf returns the state of the server in the first virtual server or monitor that has it.
// It prefers a server with the given name to one that only has the same address.
func stateOf(_ *lua.LState, s simulated) lua.LValue {
	for _, srv := range slices.Concat(s.lb().serversNamed(s.name), s.lb().servers()) {
		if addr, _ := netip.ParseAddrPort(srv.Addr); s.is(addr) {
			return lua.LString(srv.State.String())
		}
	}
	return lua.LNil
}

// failClients implements s:fails_clients(). A rehearsal has no traffic, so the test raises the suspicion.
func failClients(L *lua.LState, s simulated) int {
	s.add("test: %s fails clients", s.name)
	return s.command(L, "fails_clients", s.raiseSuspicion)
}

// raiseSuspicion does so in each virtual server that has the server in the table.
func (s simulated) raiseSuspicion(p *process) error {
	pass(time.Millisecond) // a check that passed in the same instant would clear the server
	found := false
	for _, service := range p.services() {
		if service.Monitor || service.Leaving {
			continue
		}
		key := service.View.Spec.ServiceKey
		for _, d := range p.kernel.destinations(key) {
			if !s.is(d.Addr) {
				continue
			}
			found = true
			if err := p.Engine.Suspect(p.ctx, key, d.Addr); err != nil {
				return err
			}
		}
	}
	if !found {
		return fmt.Errorf("%s is not in the IPVS table, so it has no clients; after t:load, its checks need a t:wait", s.name)
	}
	return nil
}

// isSuspect implements s.suspect.
func isSuspect(_ *lua.LState, s simulated) lua.LValue {
	for _, srv := range s.lb().servers() {
		if addr, _ := netip.ParseAddrPort(srv.Addr); s.is(addr) && srv.Suspect != nil {
			return lua.LTrue
		}
	}
	return lua.LFalse
}

// A serverStep is a call such as s:fails(). A later reload or source can still add what it names, so it is evaluated at
// the end of the test.
type serverStep struct {
	server        simulated
	failingChecks string
}

// remarkOnServerSteps notes the steps that have had no effect, because their port or their check does not exist.
func (t *test) remarkOnServerSteps() {
	for _, step := range t.serverSteps {
		var isUsed bool
		var checks []string
		t.locked(func() { isUsed, checks = step.server.usesLocked() })
		isNamed := func(id string) bool { return strings.Contains(id, step.failingChecks) }
		if !isUsed {
			t.remark("t:server: no server, check or call has used %s; correct the address or the port", step.server.name)
		} else if step.failingChecks != "" && !slices.ContainsFunc(checks, isNamed) {
			t.remark("fails: no check of %s has %q in its name; it has %q", step.server.name, step.failingChecks, checks)
		}
	}
}

// usesLocked reports whether the policies have used one of the selected addresses, and with which checks.
func (s simulated) usesLocked() (isUsed bool, checks []string) {
	for addr, use := range s.uses {
		if s.is(addr) {
			isUsed, checks = true, append(checks, use.checks...)
		}
	}
	slices.Sort(checks)
	return isUsed, slices.Compact(checks)
}
