package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// findService returns the virtual server with a name or an address, or else such a service in the kernel.
func (d *director) findService(name string) (s status.ServiceStatus, key ipvs.ServiceKey, err error) {
	all := d.services()
	if d.running() == nil {
		all = d.declaredServices()
	}
	for _, e := range d.kernel.table() {
		text := e.ServiceKey.String()
		all = append(all, status.ServiceStatus{Service: text, Name: text, View: &model.ServiceView{Spec: e.Service}})
	}
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
		if !(history.Subject{Service: s.Service, Name: s.Name}).IsService(name) {
			continue
		}
		if s.Monitor {
			err = errors.New("a monitor has no servers in rotation; look at t:server(NAME).state")
		}
		return s, s.View.Spec.ServiceKey, err
	}
	if len(d.files.Policies()) == 0 {
		return s, key, errNoPolicy
	}
	return s, key, fmt.Errorf("unknown virtual server %q; there are %s", name, strings.Join(names[:min(20, len(names))], ", "))
}

// declaredServices stands in for the status of a daemon that has stopped.
func (d *director) declaredServices() (all []status.ServiceStatus) {
	for _, p := range d.policies() {
		for _, s := range p.Config().Services {
			all = append(all, status.ServiceStatus{Service: s.Spec.ServiceKey.String(), Name: s.Name, View: &model.ServiceView{Spec: s.Spec}})
		}
	}
	return all
}

// anyWeight stands for all weights above 0.
const anyWeight = -1

// expectServers implements t:expect(SERVICE, { "a", b = 0 } [, { within = }]).
func expectServers(L *lua.LState, t *test) int {
	const what = "t:expect"
	name, want := object.ArgText(L, 2, what), map[string]int{}
	L.CheckTable(3).ForEach(func(k, v lua.LValue) {
		if weight, ok := args.Whole(v, 0, math.MaxInt32); ok && k.Type() == lua.LTString {
			want[k.String()] = weight
		} else if k.Type() == lua.LTNumber && v.Type() == lua.LTString {
			want[v.String()] = anyWeight
		} else {
			L.RaiseError(`%s: want servers such as { "web1", web2 = 0 }, got %s`, what, args.Show(v))
		}
	})
	f := args.Optional(L, 4, what)
	within := f.Duration("within", 0, 0)
	f.Raise()
	return t.do(L, what, func() error {
		for end := time.Now().Add(within); ; pass(min(100*time.Millisecond, time.Until(end))) {
			table, equal, err := t.compareServing(name, want)
			if equal || err != nil {
				return err
			}
			if !time.Now().Before(end) {
				t.detail = table
				return fmt.Errorf("%s differs after %v (- missing, + not wanted, ! another weight)", name, t.played())
			}
		}
	})
}

// compareServing is [director.compare] for each director that gets the clients of a service. Without one, they get no
// server. The object of a director has its own table compared in any case.
func (t *test) compareServing(name string, want map[string]int) (table string, equal bool, err error) {
	asked := t.lb()
	s, key, err := asked.findService(name)
	if err != nil {
		return "", false, err
	}
	judged := t.serving(key)
	if t.only != nil {
		judged = []*director{t.only}
	}
	if len(judged) == 0 {
		return errNoHolder.Error(), len(want) == 0, nil
	}
	for _, d := range judged {
		own := s
		if d != asked {
			own, _, _ = d.findService(name) // A director that lacks the service has no server.
		}
		table, equal = d.compare(own, key, want)
		if !equal && d.name != "" {
			table = "on " + d.name + ":\n" + table
		}
		if !equal {
			break
		}
	}
	return table, equal, nil
}

// compare returns a table of the servers of a service: what is wanted, what the kernel has, and why.
func (d *director) compare(s status.ServiceStatus, key ipvs.ServiceKey, want map[string]int) (table string, equal bool) {
	want, equal = maps.Clone(want), true
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, srv := range d.standings(s, key) {
		as := srv.addr
		if _, byName := want[srv.name]; byName {
			as = srv.name
		}
		wanted, listed := want[as]
		delete(want, as)
		sign := " "
		lacksWeight := wanted == anyWeight && srv.weight == 0
		isMissing := !srv.inTable || lacksWeight
		switch {
		case !listed && srv.weight > 0:
			sign = "+"
		case listed && isMissing:
			sign = "-"
		case listed && wanted != anyWeight && wanted != srv.weight:
			sign, srv.why = "!", fmt.Sprintf("want weight %d; %s", wanted, srv.why)
		}
		equal = equal && sign == " "
		fmt.Fprintf(w, "%s %v\n", sign, srv)
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		fmt.Fprintf(w, "- %v\n", standing{addr: name, why: "no server of " + s.Name})
	}
	w.Flush()
	return b.String(), equal && len(want) == 0
}

// A standing is a server as the kernel and the engine have it.
type standing struct {
	name, addr, why string
	inTable         bool
	weight          int
}

func (s standing) String() string {
	place := "not in the table"
	if s.inTable {
		place = fmt.Sprint("weight ", s.weight)
	}
	return fmt.Sprintf("%s\t%s\t%s", cmp.Or(s.name, s.addr), place, s.why)
}

func (d *director) standings(s status.ServiceStatus, key ipvs.ServiceKey) (all []standing) {
	weights := map[netip.AddrPort]int{}
	for _, dest := range d.kernel.destinations(key) {
		weights[dest.Addr] = dest.Weight
	}
	for _, srv := range s.Servers {
		addr, _ := netip.ParseAddrPort(srv.Addr)
		weight, inTable := weights[addr]
		delete(weights, addr)
		why := fmt.Sprintf("%v for %s", srv.State, phrase.Age(time.Since(srv.Since)))
		if srv.Reason != "" {
			why += ": " + srv.Reason
		}
		if srv.Since.IsZero() {
			why = "not checked yet"
		}
		all = append(all, standing{srv.Name, srv.Addr, why, inTable, weight})
	}
	for _, addr := range slices.SortedFunc(maps.Keys(weights), netip.AddrPort.Compare) {
		other := standing{addr: addr.String(), inTable: true, weight: weights[addr], why: "not checked"}
		d.locked(func() { other.name = d.serverNames[addr] })
		if addr == sorrypage.Destination(key).Addr {
			other.name = "sorry page"
		}
		all = append(all, other)
	}
	return all
}

func neverEmpty(L *lua.LState, t *test) int {
	s, key, err := t.lb().findService(object.ArgText(L, 2, "t:never_empty"))
	isServed := slices.ContainsFunc(t.serving(key), func(d *director) bool { return d.kernel.serves(key) })
	if err == nil && !isServed {
		err = fmt.Errorf("%s has no server in rotation now; after t:load, its checks need a t:wait", s.Name)
	}
	t.clients.forbidEmpty(key, s.Name)
	return raise(L, "t:never_empty", err)
}

// hasServed implements t:has_served(SERVICE, SERVER).
func hasServed(L *lua.LState, t *test) int {
	const what = "t:has_served"
	s, key, err := t.lb().findService(object.ArgText(L, 2, what))
	raise(L, what, err)
	server := object.ArgText(L, 3, what)
	if named := s.View.ServersNamed(server); len(named) > 0 {
		server = named[0].Destination.Addr.String()
	}
	addr, err := netip.ParseAddrPort(server)
	if err != nil {
		L.RaiseError("%s: %s has no server %q; want a name, or an address and port", what, s.Name, server)
	}
	hasEntered := t.clients.rotation.hasEntered(place{key, addr})
	L.Push(lua.LBool(hasEntered))
	return 1
}

// expectCalled implements t:expect_called(CALL [, FIELDS [, TIMES]]).
func expectCalled(L *lua.LState, t *test) int {
	pattern, times := argPattern(L, "t:expect_called"), L.OptInt(4, -1)
	var calls []call
	t.locked(func() { calls = slices.Concat(t.checkCalls, t.calls) })
	calls = slices.DeleteFunc(calls, func(c call) bool { return !c.matches(call{name: pattern.name}) })
	got := len(slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return !c.matches(pattern) }))
	meetsAnyCount := times < 0 && got > 0
	if got == times || meetsAnyCount {
		return 0
	}
	for _, c := range calls[max(0, len(calls)-10):] {
		t.detail += c.by.label(fmt.Sprintf("got %.400v%s\n", c, c.showHeaders(pattern)))
	}
	want := "1 or more"
	if times >= 0 {
		want = fmt.Sprint(times)
	}
	return raise(L, "t:expect_called", fmt.Errorf("%s of %v%s after %v, want %s", textfmt.Count(got, "call"), pattern, pattern.showHeaders(pattern), t.played(), want))
}

func expectLogged(L *lua.LState, t *test) int {
	text := object.ArgText(L, 2, "t:expect_logged")
	if !t.hasLogged(text, t.reached()) {
		L.RaiseError("t:expect_logged: no line of the log has %q", text)
	}
	return 0
}

func expectError(L *lua.LState, t *test) int {
	if text := object.ArgText(L, 2, "t:expect_error"); !t.excuse(text) {
		L.RaiseError("t:expect_error: no function of the policy has failed with %q", text)
	}
	return 0
}
