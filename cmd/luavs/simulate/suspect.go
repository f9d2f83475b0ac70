package simulate

import (
	"fmt"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"
)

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
