package status

import (
	"cmp"
	"net/netip"
	"time"

	"luavs/engine/model"
)

// DecisionStatus compares the last good decision of a policy function with the present rotation.
type DecisionStatus struct {
	Function bool           `json:"function"`    // false: there is none, and every server that is up is selected
	At       time.Time      `json:"at,omitzero"` // when it last succeeded; zero: never
	Quorum   model.Quorum   `json:"quorum,omitempty"`
	Problem  string         `json:"problem,omitempty"` // that it reported
	Error    string         `json:"error,omitempty"`   // why its latest call failed
	Servers  []ChoiceStatus `json:"servers"`
}

// ChoiceStatus is the part of a [DecisionStatus] for one address.
type ChoiceStatus struct {
	Name     string      `json:"name"`
	Addr     string      `json:"addr"`
	Saw      *SeenStatus `json:"saw,omitempty"`             // nil: it was not among the servers
	Returned *int        `json:"returned_weight,omitempty"` // nil: it was not selected
	Weight   int         `json:"weight"`                    // in rotation now
	Override string      `json:"override,omitempty"`        // why that is not the weight that was returned
}

// SeenStatus is a server as a policy function saw it.
type SeenStatus struct {
	State  model.State `json:"state"`
	Weight int         `json:"weight"`
}

// Explain sets Decision. That is left to those who need it, because it is as long as the list of servers.
func (s *ServiceStatus) Explain() {
	d := &DecisionStatus{Function: s.Basis.Function, Error: s.Basis.Error, Servers: []ChoiceStatus{}}
	var choices []model.Choice
	if last := s.Basis.LastGood; last != nil && !last.At.IsZero() {
		d.At, d.Quorum, d.Problem, choices = last.At, last.Quorum, last.Problem, last.Choices
	}
	overrides := overridesOf(s.View)
	for _, f := range s.factsByAddress(choices) {
		d.Servers = append(d.Servers, s.explain(f, overrides[f.addr]))
	}
	s.Decision = d
}

// addressFacts are what is known of an address. Parts that do not apply are zero.
type addressFacts struct {
	addr   string
	server ServerStatus
	member MemberStatus
	choice model.Choice
}

// factsByAddress returns the facts of the servers in their order, and then of other addresses.
func (s *ServiceStatus) factsByAddress(choices []model.Choice) (all []*addressFacts) {
	known := map[string]*addressFacts{}
	of := func(addr string) *addressFacts {
		if known[addr] == nil {
			known[addr] = &addressFacts{addr: addr}
			all = append(all, known[addr])
		}
		return known[addr]
	}
	for _, srv := range s.Servers {
		of(srv.Addr).server = srv
	}
	for _, c := range choices {
		of(c.Addr.String()).choice = c
	}
	for _, m := range s.Members {
		of(m.Addr).member = m
	}
	return all
}

func (s *ServiceStatus) explain(f *addressFacts, override string) ChoiceStatus {
	c, seen := f.choice, f.choice.Addr.IsValid() && !f.choice.Guest
	if !s.Basis.Function {
		c = model.Choice{State: f.server.State, Weight: f.server.ownWeight(), Selected: f.server.State == model.StateUp}
		seen = f.server.Addr != ""
	}
	row := ChoiceStatus{Name: cmp.Or(f.server.Name, f.addr), Addr: f.addr, Weight: f.member.Weight, Override: override}
	if seen {
		row.Saw = &SeenStatus{State: c.State, Weight: c.Weight}
	}
	if c.Selected {
		row.Returned = new(c.ReturnedWeight())
	}
	if row.Override == "" && row.Weight != c.ReturnedWeight() {
		row.Override = s.whyOutdated(f)
	}
	return row
}

// ownWeight returns the weight that a server would have if no rule overrode it.
func (s ServerStatus) ownWeight() int {
	switch {
	case s.Suspect != nil:
		return s.Suspect.Weight
	case s.Standby:
		return s.Weight
	}
	return s.Serves
}

// overridesOf returns what the rules of rotation did, by address. The view may be nil.
func overridesOf(v *model.ServiceView) map[string]string {
	if v == nil || v.Override == nil || v.Leaving {
		return nil
	}
	overrides := map[string]string{}
	note := func(addr netip.AddrPort, srv *model.ServerView) {
		c := v.Basis.LastGood.Choice(addr)
		if srv != nil && !v.Basis.Function {
			c = model.Choice{Weight: srv.Destination.Weight, Selected: srv.State == model.StateUp}
		}
		c.Addr = addr
		overrides[addr.String()] = v.Override(c)
	}
	for _, srv := range v.Servers {
		note(srv.Destination.Addr, srv)
	}
	for _, d := range v.Serving() {
		if v.Server(d.Addr) == nil {
			note(d.Addr, nil)
		}
	}
	return overrides
}

// whyOutdated says why an address does not have the weight that the function returned, although no rule overrides
// that: things have changed since.
func (s *ServiceStatus) whyOutdated(f *addressFacts) string {
	out, declared := f.member.Weight == 0, f.server.Addr != ""
	switch {
	case s.Leaving:
		return "the virtual server is being removed"
	case out && declared && f.server.State != model.StateUp:
		return f.server.State.String() + ": " + f.server.Reason
	case out && !declared && !f.choice.Guest:
		return "removed from the virtual server"
	case !s.Settled:
		return "the first decision is pending"
	case s.Basis.Error == "":
		return "the next decision is pending"
	case f.choice.ReturnedWeight() == 0:
		return "fallback: the function fails, and no selected server is left"
	case !declared:
		return "a real server is up again"
	}
	return "its own weight has changed"
}
