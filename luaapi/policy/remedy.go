package policy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A remedyScope determines which servers each remedy of a policy is responsible for. A remedy (lib/remedy.lua) is an
// event handler that repairs failed servers, so its scope follows from where it is registered for the event down. A
// remedyScope does not change once the policy has loaded.
type remedyScope struct {
	// services lists all virtual servers of the policy.
	services []ipvs.ServiceKey

	// handlers lists all handlers for each kind of event.
	handlers map[model.EventKind][]*handler

	// calls lists the remedies that the file declares.
	calls []*remedyCall
}

// remedyInternals returns the Go functions that lib/remedy.lua needs. They become part of [loader.internals].
func (rt *runtime) remedyInternals() map[string]lua.LGFunction {
	return map[string]lua.LGFunction{
		"assess":       rt.assess,
		"confirm":      rt.confirmFailure,
		"repaired":     rt.repaired,
		"replaced_ago": rt.replacedAgo,
		"failures":     rt.failedServerEvents,
		"machine":      rt.serversOnMachine,
		"same_address": rt.serversAtAddress,
		"attempt":      rt.attemptEvent,
		"record":       rt.recordEvent,
		"encode":       rt.encodeEvent,
		"decode":       rt.decodeEvent,
		"ended":        rt.remedyEnded,
		"lead":         rt.leadRemedy,
		"prefix":       remedyPrefix,
		"paused":       isRemedyPaused,
		"expires":      rt.expires,
		"repair":       rt.spawnRepair,
		"begin_run":    rt.beginRemedyRun,
		"old_runs":     rt.oldRemedyRuns,
		"is_stuck":     rt.isRemedyRunStuck,
		"has_old_run":  rt.hasOldRemedyRun,
		"stopping":     rt.isStopping,
		"pass_on":      rt.passOnAlarm,
		"is_open":      rt.isProblemOpen,
		"event_key":    rt.eventKey,
		"searches":     rt.searchesForFailures,
		"duty_ended":   rt.remedyDutyEnded,

		"is_last_in_rotation": rt.isLastInRotation,
		"is_leaderless":       rt.isRemedyLeaderless,
		"is_own_address":      rt.isOwnAddress,
		"shared_prefix":       sharedRemedyPrefix,
		"hold_lease":          rt.holdRemedyLease,
		"run_elsewhere":       remedyRunElsewhere,
		"inherited_runs":      inheritedRemedyRuns,
	}
}

// setTriggers completes the identities of the remedies with the events for which the whole file has registered them.
func (s remedyScope) setTriggers() {
	triggers := map[*lua.LFunction][]string{}
	for kind, handlers := range s.handlers {
		for _, h := range handlers {
			triggers[h.f] = append(triggers[h.f], h.trigger(kind))
		}
	}
	for _, call := range s.calls {
		slices.Sort(triggers[call.handler])
		call.identity.Trigger = strings.Join(triggers[call.handler], ", ")
		call.shared.Trigger = call.identity.Trigger
	}
}

// servicesOf returns the virtual servers for which f is registered as a handler of the event down.
func (s remedyScope) servicesOf(f *lua.LFunction) []ipvs.ServiceKey {
	var keys []ipvs.ServiceKey
	for _, h := range s.handlers[model.EventDown] {
		if h.f != f || h.canceled.Load() {
			continue
		}
		if h.service == nil {
			return s.services
		}
		keys = append(keys, *h.service)
	}
	return keys
}

// mayInherit reports whether a remedy may get an event that its predecessor has received, as a registered handler or
// through the policy's own code. Which events that code passes on is unknown, but it must at least get them.
func (s remedyScope) mayInherit(call *remedyCall, e model.Event, wasRegistered bool) bool {
	subject := subjectOf(e)
	return slices.ContainsFunc(s.handlers[e.Kind], func(h *handler) bool {
		coversService := h.service == nil || *h.service == subject.service
		coversVIP := h.vip == "" || h.vip == subject.vip
		if !coversService || !coversVIP || h.canceled.Load() {
			return false
		}
		if call.isRegistered() || wasRegistered {
			return h.f == call.handler
		}
		return h.library() != remedyLibrary
	})
}

// searchesForFailures implements searches(HANDLER), which reports whether the handler is registered for the event down.
// Otherwise the policy calls it from its own code, so its scope is unknown.
func (rt *runtime) searchesForFailures(L *lua.LState) int {
	keys := rt.remedies.servicesOf(L.CheckFunction(1))
	L.Push(lua.LBool(len(keys) > 0))
	return 1
}

// failedServerEvents implements failures(HANDLER). It returns a down event for each server in the scope of the handler
// that has failed and is not drained or otherwise kept out of rotation on purpose.
func (rt *runtime) failedServerEvents(L *lua.LState) int {
	keys := rt.remedies.servicesOf(L.CheckFunction(1))
	events := L.NewTable()
	for _, key := range keys {
		service, err := rt.view(L, key)
		if err != nil {
			continue
		}
		for _, server := range service.Servers {
			assessment := service.Assess(server.Destination.Addr)
			if assessment.Failed && !assessment.KeptOut {
				events.Append(rt.eventValue(L, newDownEvent(service, server)))
			}
		}
	}
	L.Push(events)
	return 1
}

// serversOnMachine implements machine(RS), which returns all real servers of the policy with the same IP address as RS.
func (rt *runtime) serversOnMachine(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "machine")
	ip := rs.dest.Addr.Addr()

	servers := L.NewTable()
	for _, key := range rt.remedies.services {
		service, err := rt.view(L, key)
		if err != nil {
			continue
		}
		vs := &virtualServer{rt: rt, key: key}
		for _, server := range service.Servers {
			if server.Destination.Addr.Addr() == ip {
				servers.Append(vs.server(L, server))
			}
		}
	}
	L.Push(servers)
	return 1
}

// serversAtAddress implements same_address(RS), which returns all real servers of the policy with the address and port
// of RS. Unlike [runtime.serversOnMachine], it does not visit every server.
func (rt *runtime) serversAtAddress(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "same_address")
	servers := L.NewTable()
	for _, key := range rt.remedies.services {
		if _, server := rt.findServer(L, key, rs.dest.Addr); server != nil {
			vs := &virtualServer{rt: rt, key: key}
			servers.Append(vs.server(L, server))
		}
	}
	L.Push(servers)
	return 1
}

// hints returns a warning for each remedy without the field per that would repair one machine several times, once for
// each of its ports.
func (s remedyScope) hints(services []model.Service) []string {
	const format = "remedy at %v: %v has several ports, and each would get its own runs; " +
		`set per = "machine", or per = "server" if they are separate programs`
	var hints []string
	for _, call := range s.calls {
		if !call.lacksPer {
			continue
		}
		keys := s.servicesOf(call.handler)
		var covered []model.Service
		for _, service := range services {
			if slices.Contains(keys, service.Spec.ServiceKey) {
				covered = append(covered, service)
			}
		}
		if ip, found := ipWithSeveralPorts(covered); found {
			hints = append(hints, fmt.Sprintf(format, call.at, ip))
		}
	}
	return hints
}

// ipWithSeveralPorts returns the first IP address that the declared servers of the services use with different ports.
func ipWithSeveralPorts(services []model.Service) (netip.Addr, bool) {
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
