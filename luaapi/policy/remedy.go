package policy

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
)

// remedies holds the remedies of a policy, and implements the Go functions behind lib/remedy.lua. A remedy is an event
// handler that repairs failed servers, so its scope follows from where it is registered for the event down. The fields do
// not change once the policy has loaded.
type remedies struct {
	rt *runtime

	// calls lists the remedies that the file declares, and lines counts their titles.
	calls []*remedyCall
	lines lineCounts

	// services lists all virtual servers of the policy, and handlers all its handlers for each kind of event. Both are
	// empty until [remedies.complete].
	services []ipvs.ServiceKey
	handlers map[model.EventKind][]*handler
}

// functions returns the Go functions that lib/remedy.lua needs. They become part of [loader.internals].
func (r *remedies) functions() map[string]lua.LGFunction {
	return map[string]lua.LGFunction{
		"declare_remedy": r.declare,

		"assess":       r.assess,
		"confirm":      r.confirmFailure,
		"repaired":     r.repaired,
		"replaced_ago": r.replacedAgo,
		"failures":     r.failedServerEvents,
		"machine":      r.serversOnMachine,
		"same_address": r.serversAtAddress,
		"attempt":      r.attemptEvent,
		"record":       r.recordEvent,
		"encode":       r.encodeEvent,
		"decode":       r.decodeEvent,
		"ended":        r.ended,
		"lead":         r.lead,
		"prefix":       remedyPrefix,
		"paused":       isRemedyPaused,
		"expires":      r.expires,
		"repair":       r.spawnRepair,
		"begin_run":    r.beginRun,
		"old_runs":     r.oldRuns,
		"is_stuck":     r.isStuck,
		"has_old_run":  r.hasOldRun,
		"stopping":     r.isStopping,
		"pass_on":      r.passOnAlarm,
		"is_open":      r.isProblemOpen,
		"event_key":    r.eventKey,
		"searches":     r.searchesForFailures,
		"duty_ended":   r.dutyEnded,

		"is_last_in_rotation": r.isLastInRotation,
		"is_leaderless":       r.isLeaderless,
		"is_own_address":      r.isOwnAddress,
		"shared_prefix":       sharedRemedyPrefix,
		"hold_lease":          r.holdLease,
		"run_elsewhere":       remedyRunElsewhere,
		"inherited_runs":      inheritedRemedyRuns,
	}
}

// complete tells the remedies what the whole file has declared.
func (r *remedies) complete(services []model.Service, handlers map[model.EventKind][]*handler) {
	for _, service := range services {
		r.services = append(r.services, service.Spec.ServiceKey)
	}
	r.handlers = handlers
	r.setTriggers()
}

// setTriggers completes the identities of the remedies with the events for which the whole file has registered them.
func (r *remedies) setTriggers() {
	triggers := map[*lua.LFunction][]string{}
	for kind, handlers := range r.handlers {
		for _, h := range handlers {
			triggers[h.f] = append(triggers[h.f], h.trigger(kind))
		}
	}
	for _, call := range r.calls {
		slices.Sort(triggers[call.handler])
		call.identity.Trigger = strings.Join(triggers[call.handler], ", ")
		call.shared.Trigger = call.identity.Trigger
	}
}

// listed returns the remedies as operators see them. Like a job, one without a name is shown by its file and line.
func (r *remedies) listed() (all []model.Remedy) {
	for _, call := range r.calls {
		all = append(all, model.Remedy{Name: cmp.Or(call.identity.Name, filepath.Base(call.at.String())), Pause: call.pause})
	}
	return all
}

// servicesOf returns the virtual servers for which f is registered as a handler of the event down.
func (r *remedies) servicesOf(f *lua.LFunction) []ipvs.ServiceKey {
	var keys []ipvs.ServiceKey
	for _, h := range r.handlers[model.EventDown] {
		if h.f != f || h.canceled.Load() {
			continue
		}
		if h.service == nil {
			return r.services
		}
		keys = append(keys, *h.service)
	}
	return keys
}

// mayInherit reports whether a remedy may get an event that its predecessor has received, as a registered handler or
// through the policy's own code. Which events that code passes on is unknown, but it must at least get them.
func (r *remedies) mayInherit(call *remedyCall, e model.Event, wasRegistered bool) bool {
	subject := subjectOf(e)
	return slices.ContainsFunc(r.handlers[e.Kind], func(h *handler) bool {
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
func (r *remedies) searchesForFailures(L *lua.LState) int {
	keys := r.servicesOf(L.CheckFunction(1))
	L.Push(lua.LBool(len(keys) > 0))
	return 1
}

// failedServerEvents implements failures(HANDLER). It returns a down event for each server in the scope of the handler
// that has failed and is not drained or otherwise kept out of rotation on purpose.
func (r *remedies) failedServerEvents(L *lua.LState) int {
	keys := r.servicesOf(L.CheckFunction(1))
	events := L.NewTable()
	for _, key := range keys {
		service, err := r.rt.view(L, key)
		if err != nil {
			continue
		}
		for _, server := range service.Servers {
			assessment := service.Assess(server.Destination.Addr)
			if assessment.Failed && !assessment.KeptOut {
				events.Append(r.eventValue(L, newDownEvent(service, server)))
			}
		}
	}
	L.Push(events)
	return 1
}

// serversOnMachine implements machine(RS), which returns all real servers of the policy with the same IP address as RS.
func (r *remedies) serversOnMachine(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "machine")
	ip := rs.dest.Addr.Addr()

	servers := L.NewTable()
	for _, key := range r.services {
		service, err := r.rt.view(L, key)
		if err != nil {
			continue
		}
		for _, server := range service.Servers {
			if server.Destination.Addr.Addr() == ip {
				servers.Append(r.rt.serverObject(L, key, server))
			}
		}
	}
	L.Push(servers)
	return 1
}

// serversAtAddress implements same_address(RS), which returns all real servers of the policy with the address and port
// of RS. Unlike [remedies.serversOnMachine], it does not visit every server.
func (r *remedies) serversAtAddress(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "same_address")
	servers := L.NewTable()
	for _, key := range r.services {
		if _, server := r.rt.findServer(L, key, rs.dest.Addr); server != nil {
			servers.Append(r.rt.serverObject(L, key, server))
		}
	}
	L.Push(servers)
	return 1
}

// hints returns a warning for each remedy without the field per that would repair one machine several times, once for
// each of its ports.
func (r *remedies) hints(services []model.Service) []string {
	const format = "remedy at %v: %v has several ports, and each would get its own runs; " +
		`set per = "machine", or per = "server" if they are separate programs`
	var hints []string
	for _, call := range r.calls {
		if !call.lacksPer {
			continue
		}
		keys := r.servicesOf(call.handler)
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
