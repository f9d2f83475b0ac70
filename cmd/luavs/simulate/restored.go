package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/luaapi/bind/args"
)

// A place is a real server in one virtual server.
type place struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

func (p place) String() string { return fmt.Sprintf("%v in %v", p.addr, p.service) }

// An absence is a server that the policy keeps out of rotation without a time limit.
type absence struct {
	place
	name, serviceName string
	condition         string // such as "drained"
	reason            string // of its drain or maintenance
	isHealthy         bool
}

func (a absence) String() string {
	text := fmt.Sprintf("%s in %s is healthy, but stays %s", cmp.Or(a.name, a.addr.String()), a.serviceName, a.condition)
	if a.reason != "" {
		text += fmt.Sprintf(" (%s)", a.reason)
	}
	return text
}

// isCalled reports whether one of the texts is the server's name or address, or the reason why it is out.
func (a absence) isCalled(texts []string) bool {
	names := []string{a.name, a.addr.String(), a.addr.Addr().String(), a.reason}
	return slices.ContainsFunc(names, func(name string) bool { return name != "" && slices.Contains(texts, name) })
}

// expectRestored implements t:expect_restored([{ within = "10m", except = { "web2" } }]).
func expectRestored(L *lua.LState, t *test) int {
	const what = "t:expect_restored"
	f := args.Optional(L, 2, what)
	within, excepted := f.Duration("within", 0, 0), f.Strings("except")
	f.Raise()
	return t.do(L, what, func() error {
		if _, err := t.lb().mustRun(); err != nil {
			return err
		}
		t.observer.endStory(t)
		absent := slices.DeleteFunc(t.absences(), func(a absence) bool { return a.isCalled(excepted) })
		absent = t.awaitReturn(absent, within)
		absent = slices.DeleteFunc(absent, func(a absence) bool { return !a.isHealthy })
		t.observer.noteLeftOut(t, absent)

		var all []error
		for _, a := range absent {
			all = append(all, errors.New(a.String()))
		}
		return errors.Join(all...)
	})
}

// awaitReturn lets time pass until each of the servers has been back once, and returns those that never were.
func (t *test) awaitReturn(absent []absence, limit time.Duration) []absence {
	// The interval grows with the wait, so that a whole day takes few looks.
	const minInterval, growth = time.Second, 100
	for waited := time.Duration(0); len(absent) > 0 && waited < limit; {
		interval := min(max(minInterval, waited/growth), limit-waited)
		pass(interval)
		waited += interval

		before := absent
		absent = slices.DeleteFunc(t.absences(), func(a absence) bool {
			return !slices.ContainsFunc(before, func(b absence) bool { return a.place == b.place })
		})
	}
	return absent
}

// absences returns the servers that the policy keeps out now.
func (t *test) absences() (all []absence) {
	isDeclared := map[ipvs.ServiceKey]bool{}
	for _, service := range t.lb().services() {
		view := service.View
		isDeclared[view.Spec.ServiceKey] = true
		for _, srv := range view.Servers {
			a := absence{
				place: place{view.Spec.ServiceKey, srv.Destination.Addr}, name: srv.Name, serviceName: service.Name,
				isHealthy: srv.Health != model.StateDown,
			}
			a.condition, a.reason = t.whyAbsent(view, srv)
			if a.condition != "" {
				all = append(all, a)
			}
		}
	}

	// A policy can also manage a service with the module ipvs.
	for _, entry := range t.lb().kernel.table() {
		for _, d := range entry.Destinations {
			at := place{entry.ServiceKey, d.Addr}
			if !isDeclared[entry.ServiceKey] && d.Weight == 0 && t.served[at] {
				isHealthy := t.behaviourAt(d.Addr).isHealthy()
				all = append(all, absence{place: at, serviceName: entry.ServiceKey.String(), condition: atWeightZero, isHealthy: isHealthy})
			}
		}
	}
	return all
}

const atWeightZero = "at weight 0"

// isOfPolicy reports whether Lua sets the admin states of an owner.
func isOfPolicy(o model.Owner) bool {
	return o.Kind() == model.OwnerPolicy || o.Kind() == model.OwnerRemedy || o == model.OwnerPolicyClosure
}

// whyAbsent returns how the policy keeps a server out, or "" if it does not.
func (t *test) whyAbsent(view *model.ServiceView, srv *model.ServerView) (condition, reason string) {
	for _, adminState := range append([]model.AdminState{srv.AdminState}, srv.OtherAdminStates...) {
		if !isOfPolicy(adminState.Owner) || !adminState.Expires.IsZero() {
			continue
		}
		if adminState.Kind == model.AdminMaintenance {
			return "in maintenance", adminState.Why
		}
		return "drained", adminState.Why
	}
	if srv.Configured == 0 && srv.Declared > 0 {
		return atWeightZero, ""
	}

	// Weight 0 from a policy function is deliberate for a standby, and for a server that has never had clients. An
	// exclusive decision selects the active servers, as policy.haproxy and policy.primary do, so all others are standbys.
	addr := srv.Destination.Addr
	member, isMember := plan.Find(view.Members, addr)
	isAvailable := srv.State == model.StateUp && srv.Destination.Weight > 0
	isZeroed := isMember && member.Weight == 0 && isAvailable
	isStandby := plan.HasAddr(view.Standby, addr) || t.isExclusive(view.Spec.ServiceKey)
	if isZeroed && t.served[place{view.Spec.ServiceKey, addr}] && !isStandby {
		return atWeightZero, ""
	}
	return "", ""
}

// noteServed remembers the servers that are in rotation now. It skips virtual servers with a server that is not up,
// because one that stands in for it is expected to leave again.
func (t *test) noteServed() {
	hasServerOut := map[ipvs.ServiceKey]bool{}
	for _, service := range t.lb().services() {
		isOut := func(srv *model.ServerView) bool { return srv.State != model.StateUp }
		hasServerOut[service.View.Spec.ServiceKey] = slices.ContainsFunc(service.View.Servers, isOut)
	}
	for _, entry := range t.lb().kernel.table() {
		if hasServerOut[entry.ServiceKey] {
			continue
		}
		for _, d := range entry.Destinations {
			if d.Weight > 0 {
				t.served[place{entry.ServiceKey, d.Addr}] = true
			}
		}
	}
}
