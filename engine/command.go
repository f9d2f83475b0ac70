package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/internal/marks"
	"luavs/engine/internal/replica"
	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/ipvs"
)

// Order is what an operator requests for a server. Its JSON form is what the admin socket accepts.
type Order struct {
	Do       string `json:"do"`                 // a verb, such as [DoDrain]
	Server   string `json:"server"`             // address with or without the port, or name
	Service  string `json:"service,omitempty"`  // address such as "10.0.0.1:80" or "tcp 10.0.0.1:80", or name; empty for all
	Why      string `json:"why,omitempty"`      // for people; its first line is kept
	Deadline string `json:"deadline,omitempty"` // of drain and maintenance: such as "5m", after which remaining connections are cut off; empty: as before
	Weight   *int   `json:"weight,omitempty"`   // of weight and add
	Name     string `json:"name,omitempty"`     // of add: the name of the new server
	All      bool   `json:"all,omitempty"`      // of weight and remove: Server may stand for several addresses
	By       string `json:"-"`                  // the operator

	// The following are for drain, maintenance and resume. Lists and maps are behind pointers, so that an Order is comparable.
	Servers *[]string          `json:"servers,omitempty"` // like Server, but several, which change together or not at all
	Tags    *map[string]string `json:"tags,omitempty"`    // only servers that have all of these tags; without a name, all such servers
	Keep    string             `json:"keep,omitempty"`    // not of resume: such as "2" or "50%", see [model.Reserve]; empty: as the service declares
	For     string             `json:"for,omitempty"`     // not of resume: such as "2h", after which it ends by itself
	Owner   string             `json:"owner,omitempty"`   // a name; a resume with it ends only the drain or maintenance with that name
	Grace   string             `json:"grace,omitempty"`   // not of resume: such as "5m", see [model.Mark.Grace]
	Repeat  bool               `json:"repeat,omitempty"`  // of resume: servers that were resumed already are returned, and are no error

	// OwnOnly restricts a resume without Owner to the drain or maintenance of the unnamed operator.
	OwnOnly bool `json:"-"`

	// Within restricts any order to some services, named as in Service. The servers of others do not exist for it. Nil: all.
	Within *[]string `json:"-"`
}

// Ordered is a server that an order has changed, as it is afterwards.
type Ordered struct {
	Service string       `json:"service"`
	Server  string       `json:"server"` // its address
	Name    string       `json:"name,omitempty"`
	State   health.State `json:"state"`
	Reason  string       `json:"reason"`
	Active  uint32       `json:"active_connections"` // at the last reading
	Until   time.Time    `json:"until,omitzero"`     // when those are cut off; zero: there is no deadline
	Hint    string       `json:"hint,omitempty"`     // which clients lose their service by the order, and what to do
	Warning string       `json:"warning,omitempty"`  // a line for each: the order has taken the last server out of rotation, or undoes what another owner has set
}

// takesOut reports whether the order takes a server out until it is resumed.
func (o Order) takesOut() bool {
	return o.Do == DoDrain || o.Do == DoMaintenance
}

// mark returns the mark of a valid order that [Order.takesOut].
func (o Order) mark(now time.Time) model.Mark {
	m := model.Mark{Kind: model.MarkKind(o.Do), Owner: o.owner(), Why: checks.OneLine(o.Why), By: o.By}
	if d, err := schedule.ParseDuration(o.Deadline); err == nil {
		m.Until = now.Add(d)
	}
	if d, err := schedule.ParseDuration(o.For); err == nil {
		m.Expires = now.Add(d)
	}
	m.Grace, _ = schedule.ParseDuration(o.Grace) // zero if there is none
	return m
}

// owner returns whose mark the order sets.
func (o Order) owner() model.Owner {
	if o.Owner == "" {
		return model.OwnerOperator
	}
	return model.OwnerOperator.Named(o.Owner)
}

// endsOwnOnly reports whether a resume leaves the marks of all other owners.
func (o Order) endsOwnOnly() bool { return o.Owner != "" || o.OwnOnly }

// resumed returns the marks that a resume leaves.
func (o Order) resumed(all marks.Set) marks.Set {
	if o.endsOwnOnly() {
		return all.With(model.Mark{Owner: o.owner()})
	}
	return all.ResumedByOperator()
}

// validate returns what is wrong with the order itself.
func (o Order) validate() error {
	v := verbOf(o.Do)
	switch {
	case v.name == "":
		known := Verbs()
		last := len(known) - 1
		return fmt.Errorf("%q: want %s or %s", checks.OneLine(o.Do), commaSeparated(known[:last]), known[last])
	case o.Deadline != "" && !v.takes.has(takesDeadline):
		return errors.New("only drain and maintenance take a deadline")
	case o.Name != "" && !v.takes.has(takesName), o.Weight != nil && !v.takes.has(takesWeight):
		return errors.New("only add takes a name, and only add and weight a weight")
	case o.Weight == nil && v.takes.has(needsWeight), o.Weight != nil && (*o.Weight < 0 || *o.Weight > math.MaxInt32):
		return fmt.Errorf("want a weight from 0 to %d", math.MaxInt32)
	}
	if d, err := schedule.ParseDuration(cmp.Or(o.Deadline, "0")); err != nil || d < 0 {
		return fmt.Errorf(`deadline %q: want a duration such as "90s" or "5m"`, checks.OneLine(o.Deadline))
	}
	return o.validateMarking(v)
}

// validateMarking returns what is wrong with the fields that only drain, maintenance and resume take.
func (o Order) validateMarking(v verb) error {
	_, keepErr := model.ParseReserve(o.Keep)
	lasts, forErr := schedule.ParseDuration(o.For)
	grace, graceErr := schedule.ParseDuration(o.Grace)
	switch {
	case v.sets != replica.Marks && (o.Servers != nil || o.Tags != nil || o.Owner != ""):
		return errors.New("only drain, maintenance and resume take servers, tags or an owner")
	case !o.takesOut() && (o.Keep != "" || o.For != ""):
		return errors.New(`only drain and maintenance take "keep" or "for"`)
	case !o.takesOut() && o.Grace != "", o.Do != DoResume && o.Repeat:
		return errors.New(`only drain and maintenance take "grace", and only resume takes "repeat"`)
	case o.Grace != "" && (graceErr != nil || grace < 0):
		return fmt.Errorf(`grace %q: want a duration such as "5m"`, checks.OneLine(o.Grace))
	case o.Servers != nil && (len(*o.Servers) == 0 || slices.Contains(*o.Servers, "")):
		return errors.New("servers: want one or more addresses or names")
	case o.Keep != "" && keepErr != nil:
		return fmt.Errorf("keep %q: %w", checks.OneLine(o.Keep), keepErr)
	case o.For != "" && (forErr != nil || lasts <= 0):
		return fmt.Errorf(`for %q: want a duration above zero, such as "2h"`, checks.OneLine(o.For))
	case len(o.Owner) > model.MaxOwnerName || o.Owner != checks.OneLine(o.Owner):
		return fmt.Errorf("owner: want a name on one line with at most %d bytes", model.MaxOwnerName)
	}
	return nil
}

// Order carries out an operator's order for a server, in all services that have it unless the order
// names one, and returns the servers that it has changed. If state is saved, the order is on disk
// then, and outlives the process. An error that matches [model.ErrKeep] means that nothing has changed.
func (e *Engine) Order(ctx context.Context, o Order) (changed []Ordered, err error) {
	if err := o.validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", cmp.Or(checks.OneLine(o.Do), "order"), err)
	}
	if g := e.group.Load(); g != nil {
		o.By = cmp.Or(o.By, "an operator") + " on " + g.Name
	}
	err = e.do(ctx, func(loops loopSet) error {
		targets, err := o.targets(ctx, loops)
		if err != nil {
			return fmt.Errorf("%s: %w", o.Do, err)
		}
		run := commandRun{Order: o, left: map[ipvs.ServiceKey]capacity{}, warnings: map[serverKey][]string{}}
		err = run.carryOut(ctx, targets)
		changed = run.results()
		if err != nil {
			return fmt.Errorf("%s: %w", o.Do, err)
		}
		return nil
	})
	e.registry.sync(ctx)
	slices.SortFunc(changed, func(a, b Ordered) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Server, b.Server))
	})
	return changed, err
}

// current returns the server as it is now, for the operator.
func (s commandTarget) current() Ordered {
	now := Ordered{Service: s.Service, Server: s.Addr, Name: s.Server}
	var v *model.ServiceView
	s.loop.read(context.Background(), func() {
		if of := s.loop.services.declared[s.key.service]; of != nil {
			v = of.currentView()
		}
	})
	if v == nil {
		return now
	}
	if sv := v.Server(s.key.addr); sv != nil {
		now.State, now.Reason, now.Active, now.Until = sv.State, sv.Reason, sv.Active, sv.Mark.Until
	} else if s.absent {
		now.Reason = "its source does not list it at present"
	}
	at, isDraining := slices.BinarySearchFunc(v.Draining, s.key.addr, func(d model.Drain, addr netip.AddrPort) int {
		return d.Destination.Addr.Compare(addr)
	})
	if isDraining {
		now.Until = v.Draining[at].Until
	}
	if now.State == health.StateDraining || now.State == health.StateMaintenance {
		now.Hint = v.Hint
	}
	return now
}
