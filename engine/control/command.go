package control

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
	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Order is an operator's command for one or more servers, such as a drain. The comments call it a command, as the
// manual does. Its JSON form is what the admin socket accepts.
//
// Lists and maps are behind pointers, so that programs that compare an Order with == or use it as a map key continue to
// compile. Such a comparison does not look at their contents.
type Order struct {
	// Do is the verb, such as [DoDrain].
	Do string `json:"do"`
	// Server is the name of a server, or its address with or without the port.
	Server string `json:"server"`
	// Service is the name of a service, or an address such as "10.0.0.1:80" or "tcp 10.0.0.1:80". If it is empty, the
	// command applies to all services that have the server. The verbs close and reopen need it instead of Server, and
	// also accept a VIP.
	Service string `json:"service,omitempty"`
	// Why is the reason that is shown to other operators. Only its first line is kept.
	Why string `json:"why,omitempty"`
	// Deadline is a duration such as "5m", after which a drain or maintenance cuts off the remaining connections. If it
	// is empty, an earlier deadline stays.
	Deadline string `json:"deadline,omitempty"`
	// Weight is the weight for the verbs weight and add.
	Weight *int `json:"weight,omitempty"`
	// Name is the name of the server that add creates.
	Name string `json:"name,omitempty"`
	// All allows weight and remove to change several addresses that Server matches.
	All bool `json:"all,omitempty"`
	// By names the operator in the event history.
	By string `json:"-"`

	// Servers names several servers for drain, maintenance, force or resume. They change together or not at all.
	Servers *[]string `json:"servers,omitempty"`
	// Services replaces Service to name several virtual servers for close or reopen, which also change together.
	Services *[]string `json:"services,omitempty"`
	// Tags restricts the commands of Servers to the servers that have all of these tags. If no server is named,
	// it selects all such servers.
	Tags *map[string]string `json:"tags,omitempty"`
	// Keep says how many servers a drain or maintenance must leave in rotation, such as "2" or "50%"; see
	// [model.Reserve]. If it is empty, the setting of the service applies.
	Keep string `json:"keep,omitempty"`
	// For is a duration such as "2h", after which a drain, maintenance, weight or force expires.
	For string `json:"for,omitempty"`
	// Owner is a name under which a drain or maintenance is set, so that it is independent of those of other operators.
	// A resume with an Owner ends only the one that was set under that name.
	Owner string `json:"owner,omitempty"`
	// Grace is a duration such as "5m" for a drain or maintenance; see [model.AdminState.Grace].
	Grace string `json:"grace,omitempty"`
	// Repeat makes a resume idempotent: it also succeeds for servers that were resumed already, and returns them too.
	Repeat bool `json:"repeat,omitempty"`
	// Sessions makes a drain or maintenance wait for sticky clients; see [model.AdminState.Sessions].
	Sessions bool `json:"sessions,omitempty"`
	// Percent and Reset replace Weight for the verb weight. They set a percentage of the declared weight, or return to it.
	Percent *float64 `json:"percent,omitempty"`
	Reset   bool     `json:"reset,omitempty"`

	// OwnOnly makes a resume without Owner end only the drain or maintenance that an operator has set without Owner.
	OwnOnly bool `json:"-"`

	// Within restricts the command to some services, which are named as in Service. The servers of other services are
	// treated as unknown. If it is nil, there is no restriction.
	Within *[]string `json:"-"`
}

// Ordered is the result of an [Order] for one server: it describes the server after the change. The verbs close and
// reopen have one result for each virtual server, with its Name, the Server "*", and a whole sentence as the Reason.
type Ordered struct {
	Service string `json:"service"`
	// Monitor is the name of the monitor, if the server is an entry of one. Service then has only its number.
	Monitor string `json:"monitor,omitempty"`
	// Server is the address of the server.
	Server string      `json:"server"`
	Name   string      `json:"name,omitempty"`
	State  model.State `json:"state"`
	Reason string      `json:"reason"`
	// Active is the number of active connections when the kernel was last read.
	Active uint32 `json:"active_connections"`
	// CutOff is the number of active connections that the server had, if the command has removed it from the IPVS table.
	CutOff uint32 `json:"cut_off_connections,omitempty"`
	// Until is when the remaining connections are cut off. It is zero if there is no deadline.
	Until time.Time `json:"until,omitzero"`
	// Hint says which clients lose their service because of the command, and what to do about it.
	Hint string `json:"hint,omitempty"`
	// Warning has one line for each side effect, such as taking the last server out of rotation or undoing what
	// another owner has set.
	Warning string `json:"warning,omitempty"`
	// Weight is the weight that the verb weight has set.
	Weight *int `json:"weight,omitempty"`
	// Sessions is the number of sticky clients for which its drain waits.
	Sessions uint32 `json:"sessions,omitempty"`

	// Removed is true for one of [status.ServiceStatus.Removed], which disappears once it has left the IPVS table.
	Removed bool `json:"removed,omitempty"`
}

// takesOut reports whether the order takes servers out of rotation until they are resumed.
func (o Order) takesOut() bool {
	return o.Do == DoDrain || o.Do == DoMaintenance
}

// adminState returns the drain or maintenance that a valid order requests.
func (o Order) adminState(now time.Time) model.AdminState {
	m := model.AdminState{Kind: model.AdminKind(o.Do), Owner: o.owner(), Why: checks.OneLine(o.Why), By: o.By, Sessions: o.Sessions}
	if d, err := schedule.ParseDuration(o.Deadline); err == nil {
		m.Until = now.Add(d)
	}
	if d, err := schedule.ParseDuration(o.For); err == nil {
		m.Expires = now.Add(d)
	}
	if d, err := schedule.ParseDuration(o.Grace); err == nil {
		m.Grace = d
	}
	return m
}

const wholePercent = 100

// weight returns the weight that a valid order of that verb gives a server.
func (o Order) weight(declared int) int {
	switch {
	case o.Reset:
		return declared
	case o.Percent != nil:
		return int(min(check.RoundWeight(float64(declared)**o.Percent/wholePercent), math.MaxInt32))
	}
	return *o.Weight
}

// isRelative reports whether the order states a weight in terms of the declared one.
func (o Order) isRelative() bool { return o.Percent != nil || o.Reset }

// owner returns the owner of the admin state that the order sets or ends.
func (o Order) owner() model.Owner {
	if o.Owner == "" {
		return model.OwnerOperator
	}
	return model.OwnerOperator.Named(o.Owner)
}

func (o Order) author() override.Author {
	return override.Author{Owner: o.owner(), By: o.By, Why: checks.OneLine(o.Why)}
}

// endsOwnOnly reports whether a resume ends only the admin state of its own owner, and leaves all others in place.
func (o Order) endsOwnOnly() bool { return o.Owner != "" || o.OwnOnly }

// resumed returns the admin states that remain on a server after the order has resumed it.
func (o Order) resumed(all model.AdminStateSet) model.AdminStateSet {
	if o.endsOwnOnly() {
		// An admin state without a kind removes the admin state of its owner.
		return all.With(model.AdminState{Owner: o.owner()})
	}
	return all.ResumedByOperator()
}

// validate returns an error if the order is malformed, regardless of which servers exist.
func (o Order) validate() error {
	v := verbOf(o.Do)
	hasStrayName := o.Name != "" && !v.fields.has(takesName)
	hasStrayWeight := o.Weight != nil && !v.fields.has(takesWeight)
	lacksWeight := o.Weight == nil && !o.isRelative() && v.fields.has(needsWeight)
	hasInvalidWeight := o.Weight != nil && !isValidWeight(*o.Weight)
	deadline, deadlineErr := schedule.ParseDuration(cmp.Or(o.Deadline, "0"))
	switch {
	case v.name == "":
		known := Verbs()
		last := len(known) - 1
		return fmt.Errorf("%q: want %s or %s", checks.OneLine(o.Do), shortList(known[:last]), known[last])
	case o.Deadline != "" && !v.fields.has(takesDeadline):
		return errors.New("only drain, maintenance and close take a deadline")
	case hasStrayName:
		return errors.New("only add takes a name")
	case hasStrayWeight:
		return errors.New("only add and weight take a weight")
	case lacksWeight || hasInvalidWeight:
		return fmt.Errorf("want a weight from 0 to %d", math.MaxInt32)
	case deadlineErr != nil || deadline < 0:
		return fmt.Errorf(`deadline %q: want a duration such as "90s" or "5m"`, checks.OneLine(o.Deadline))
	}
	return cmp.Or(o.validateWholeService(v), o.validateRelative(), o.validateMarking(v), o.validateForce())
}

func isValidWeight(weight int) bool { return weight >= 0 && weight <= math.MaxInt32 }

// validateRelative validates the fields that only weight takes.
func (o Order) validateRelative() error {
	switch {
	case !o.isRelative():
	case o.Do != DoWeight:
		return errors.New(`only weight takes "percent" or "reset"`)
	case o.Weight != nil, o.Reset && o.Percent != nil:
		return errors.New(`want only one of "weight", "percent" and "reset"`)
	case o.Reset && o.For != "":
		return errors.New("a reset does not expire, so it takes no duration")
	case o.Percent != nil && !(*o.Percent >= 0 && *o.Percent <= check.MaxPercent):
		return fmt.Errorf("want a percentage from 0%% to %d%%", check.MaxPercent)
	}
	return nil
}

func lacksAName(names []string) bool { return len(names) == 0 || slices.Contains(names, "") }

// validateMarking validates the fields that are mainly for drain, maintenance and resume.
func (o Order) validateMarking(v verb) error {
	_, keepErr := model.ParseReserve(o.Keep)
	lasts, forErr := schedule.ParseDuration(o.For)
	grace, graceErr := schedule.ParseDuration(o.Grace)
	selectsSeveral := o.Servers != nil || o.Tags != nil
	takesOwner := v.sets == override.AdminStates && v.scope != wholeService
	isValidGrace := graceErr == nil && grace >= 0
	isValidFor := forErr == nil && lasts > 0
	switch {
	case selectsSeveral && !v.fields.has(takesSeveral):
		return errors.New("only drain, maintenance, force and resume take servers or tags")
	case o.Owner != "" && !takesOwner:
		return errors.New("only drain, maintenance and resume take an owner")
	case o.Keep != "" && !v.fields.has(takesKeep):
		return errors.New(`only drain, maintenance and close take "keep"`)
	case !o.takesOut() && o.Sessions:
		return errors.New(`only drain and maintenance take "sessions"`)
	case o.For != "" && !v.fields.has(takesFor):
		return errors.New(`only drain, maintenance, close, weight and force take "for"`)
	case !o.takesOut() && o.Grace != "":
		return errors.New(`only drain and maintenance take "grace"`)
	case o.Repeat && !v.fields.has(takesRepeat):
		return errors.New(`only resume and reopen take "repeat"`)
	case o.Grace != "" && !isValidGrace:
		return fmt.Errorf(`grace %q: want a duration such as "5m"`, checks.OneLine(o.Grace))
	case o.Servers != nil && lacksAName(*o.Servers):
		return errors.New("servers: want one or more addresses or names")
	case o.Keep != "" && keepErr != nil:
		return fmt.Errorf("keep %q: %w", checks.OneLine(o.Keep), keepErr)
	case o.For != "" && !isValidFor:
		return fmt.Errorf(`for %q: want a duration above zero, such as "2h"`, checks.OneLine(o.For))
	case len(o.Owner) > model.MaxOwnerName || o.Owner != checks.OneLine(o.Owner):
		return fmt.Errorf("owner: want a name on one line with at most %d bytes", model.MaxOwnerName)
	}
	return nil
}

// Order carries out an operator's command, in all services that have the server unless the command names one, and
// returns the servers that it has changed. An error that matches [model.ErrKeep] means that nothing has changed.
//
// If the engine saves its state, Order waits up to a second for the change to reach the disk. A slow or failing disk is
// no error here, because the command is in effect anyway; the [model.Saver] reports such failures.
func (e *Engine) Order(ctx context.Context, o Order) (changed []Ordered, err error) {
	if o.isLease() {
		return nil, e.do(ctx, func(loops loopSet) error { return o.lease(ctx, loops) })
	}
	if err := o.validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", cmp.Or(checks.OneLine(o.Do), "order"), err)
	}
	o.By = e.signature(o.By)
	err = e.do(ctx, func(loops loopSet) error {
		targets, err := o.targets(ctx, loops)
		if err != nil {
			return fmt.Errorf("%s: %w", o.Do, err)
		}
		run := commandRun{Order: o, left: map[ipvs.ServiceKey]capacity{}, warnings: map[serverKey][]string{}}
		err = run.execute(ctx, targets)
		changed = run.results()
		if err != nil {
			return fmt.Errorf("%s: %w", o.Do, err)
		}
		return nil
	})
	e.shared.sync(ctx)
	slices.SortFunc(changed, func(a, b Ordered) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Server, b.Server))
	})
	return changed, err
}

// signature returns the name under which an operator's command is recorded. In a cluster, it includes the director.
func (e *Engine) signature(operator string) string {
	if g := e.group.Load(); g != nil {
		return cmp.Or(operator, "an operator") + " on " + g.Name
	}
	return operator
}

// current describes the target's present state to the operator who has changed a setting.
func (t commandTarget) current() Ordered {
	result := Ordered{Service: t.Service, Server: t.Addr, Name: t.Server, Weight: t.newWeight, Removed: t.removed}
	if t.key.service.IsMonitor() {
		result.Monitor = t.Name
	}
	var view *model.ServiceView
	var hint string
	var isInTable bool
	// The command has been carried out, so its result is read even if the caller has given up. With this context, read
	// cannot fail; if the loop has stopped, view stays nil.
	t.loop.read(context.Background(), func() {
		if s := t.loop.services.declared[t.key.service]; s != nil {
			view = s.currentView()
			hint = s.hintForAdminState(s.adminStateOf(t.key.addr), view)
			isInTable = plan.DestinationAt(s.actual, t.key.addr) != nil
		}
	})
	if view == nil {
		return result
	}

	if srv := view.Server(t.key.addr); srv != nil {
		result.State = srv.State
		result.Reason = srv.Reason
		result.Active = srv.Active
		result.Until = srv.AdminState.Until
	} else if t.removed {
		result.Reason = "it has been removed from the virtual server"
	} else if t.absent {
		result.Reason = "its source does not list it at present"
	}
	if t.activeBefore != nil {
		if isInTable {
			result.Active = *t.activeBefore
		} else {
			result.CutOff = *t.activeBefore
		}
	}

	compareAddr := func(d model.Drain, addr netip.AddrPort) int { return d.Destination.Addr.Compare(addr) }
	at, isDraining := slices.BinarySearchFunc(view.Draining, t.key.addr, compareAddr)
	if isDraining {
		result.Until = view.Draining[at].Until
		result.Sessions = view.Draining[at].Sessions
	}
	if result.State.IsTakenOut() {
		result.Hint = hint
	}
	return result
}
