package luaapi

import (
	"fmt"
	"net/netip"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/host"
)

// A remedyScope knows which servers the remedies of a policy look after. It never changes once the policy has loaded.
type remedyScope struct {
	services []ipvs.ServiceKey
	onDown   []*handler
}

// servicesOf returns the virtual servers for which a function handles the event down.
func (s remedyScope) servicesOf(f *lua.LFunction) (keys []ipvs.ServiceKey) {
	for _, h := range s.onDown {
		switch {
		case h.f != f || h.canceled.Load():
		case h.service == nil:
			return s.services
		default:
			keys = append(keys, *h.service)
		}
	}
	return keys
}

// failures implements failures(HANDLER), which returns an event for each failed server that the handler is there for. It
// returns nil for a handler that the policy calls itself, because only the policy knows for which servers.
func (rt *runtime) failures(L *lua.LState) int {
	keys := rt.remedies.servicesOf(L.CheckFunction(1))
	if len(keys) == 0 {
		return 0
	}
	events := L.NewTable()
	for _, key := range keys {
		v, err := rt.view(L, key)
		if err != nil {
			continue
		}
		for _, sv := range v.Servers {
			if a := v.Assess(sv.Destination.Addr); a.Failed && !a.KeptOut {
				events.Append(rt.eventValue(L, failureOf(v, sv)))
			}
		}
	}
	L.Push(events)
	return 1
}

// machine implements machine(RS), which returns the policy's servers that have the IP of a server.
func (rt *runtime) machine(L *lua.LState) int {
	ip := rt.objects.servers.Argument(L, 1, "machine").dest.Addr.Addr()
	servers := L.NewTable()
	for _, key := range rt.remedies.services {
		v, err := rt.view(L, key)
		if err != nil {
			continue
		}
		for _, sv := range v.Servers {
			if sv.Destination.Addr.Addr() == ip {
				servers.Append((&virtualServer{rt: rt, key: key}).server(L, sv))
			}
		}
	}
	L.Push(servers)
	return 1
}

// A remedyCall is what the hints need to know of a remedy.
type remedyCall struct {
	at             host.Position
	handler        *lua.LFunction
	lacksPer       bool // it does not say what its limits apply to
	runsEverywhere bool // it has neither once nor only_if
}

// noteRemedy implements note_remedy(AT, HANDLER, LACKS_PER, RUNS_EVERYWHERE).
func (ld *loader) noteRemedy(L *lua.LState) int {
	if ld.rt.Loading.Load() {
		ld.remedyCalls = append(ld.remedyCalls, remedyCall{argPosition(L, 1), L.CheckFunction(2), L.ToBool(3), L.ToBool(4)})
	}
	return 0
}

// pairHints names the remedies that both directors of a pair would run.
func pairHints(calls []remedyCall) (texts []string) {
	for _, call := range calls {
		if call.runsEverywhere {
			texts = append(texts, fmt.Sprintf(
				"remedy at %v runs on both directors of a VRRP pair, so a server would be repaired twice; set once = true, or once = false if that is intended", call.at))
		}
	}
	return slices.Compact(texts)
}

// hints names the remedies that would repair a machine once for each of its ports.
func (s remedyScope) hints(calls []remedyCall, services []engine.Service) (texts []string) {
	for _, call := range calls {
		keys := s.servicesOf(call.handler)
		covered := slices.DeleteFunc(slices.Clone(services), func(d engine.Service) bool { return !slices.Contains(keys, d.Spec.ServiceKey) })
		if ip, found := ipWithSeveralPorts(covered); found && call.lacksPer {
			texts = append(texts, fmt.Sprintf(
				`remedy at %v: %v has several ports, and each would get its own runs; set per = "machine", or per = "server" if they are separate programs`, call.at, ip))
		}
	}
	return texts
}

func ipWithSeveralPorts(services []engine.Service) (netip.Addr, bool) {
	ports := map[netip.Addr]uint16{}
	for _, service := range services {
		for _, srv := range service.Servers {
			addr := srv.Destination.Addr
			if port, seen := ports[addr.Addr()]; seen && port != addr.Port() {
				return addr.Addr(), true
			}
			ports[addr.Addr()] = addr.Port()
		}
	}
	return netip.Addr{}, false
}
