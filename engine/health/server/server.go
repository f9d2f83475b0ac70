package server

import (
	"net/netip"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/ipvs"
)

// Server is the run-time state of a real server. A director may have many thousands, so the struct is kept small:
// whatever few servers need is behind a pointer, which is nil for the others.
type Server struct {
	service *model.Service
	decl    *model.Server

	// origin is nil for a declared server; see [Server.Origin].
	origin *string

	// weight is the configured weight, which a command may have changed. effectiveWeight is that weight after the
	// checks and the slow start have adjusted it.
	effectiveWeight int
	weight          int32

	// These fields are documented at [Server.IsZeroed] and [Server.SetZeroedByOperator].
	isZeroed, isZeroedByOperator bool

	// since is when the current state began, and reason explains that state.
	since  time.Time
	reason string

	checks []*monitor.Monitor

	// combined is nil unless the server declares a [model.Combiner].
	combined *combinerState

	// recovery is nil unless the server declares a hold-down or a slow start.
	recovery *recovery

	// adminStates is nil unless the server is drained or in maintenance.
	marks *currentAdminStates

	// resumedAt is when the last admin state ended. It is nil unless the server is resuming; see [Server.IsResuming].
	resumedAt *time.Time

	// suspension is nil unless passive health checks suspect the server.
	suspension *model.Suspension

	// history is nil until the server is added at run time, gets an admin state or a force, is impaired, times out or fails.
	history *history

	// registry is nil unless the server's registry lists it as failing, or did so recently.
	registry *registryResult

	// doubt is nil unless all evidence against the server is weak.
	doubt *doubt

	// view is the snapshot that [Server.KeepView] has cached. Whatever changes the server must drop it.
	view *model.ServerView

	// state is what [Server.State] returns, except while the server is resuming. It then keeps the value draining or
	// maintenance, so that the next event reports a change from that value.
	state model.State

	// health is the state according to the checks, the registry and the hold-down.
	health model.State

	// These fields are documented at the methods with the same names.
	failed     bool
	ready      bool
	removed    bool
	passedOver bool

	// roleReason is [model.OtherRole], [model.NoPrimary] or [model.Full] if the server is down for that reason alone.
	roleReason model.DownReason

	// isRelisted is true from [Server.Relist] until the next update.
	isRelisted bool

	// mustPass is true from [Server.AwaitPass] until the checks have passed.
	mustPass bool

	// hasWorked is true if the server's own checks are up, or have found nothing but too many connections since they
	// were. In the second case isFull is true too.
	hasWorked bool
	isFull    bool

	// isDistrusted is true from [Server.Distrust] until the weak evidence ends.
	isDistrusted bool

	// These fields are documented at [Server.StillResponds] and [Server.IsOnlyLate].
	stillResponds  bool
	hasWrongResult bool

	// port is what the probes of the clients' port have found, and isProbingPort is true while one is running.
	port          model.PortState
	isProbingPort bool
}

var _ monitor.Server = (*Server)(nil)

// Declaration describes a server that belongs to a service, whether the policy declares it, code has added it or a
// source lists it.
type Declaration struct {
	*model.Server

	// Origin is [model.OriginAdded] or the ID of the source that lists the server. It is empty for a declared server.
	Origin string

	// AtOnce puts the server in rotation before its first check.
	AtOnce bool

	// Failing is true if the server fails the health check of its registry.
	Failing bool

	// Doubt is [model.DynamicServer.Doubt].
	Doubt model.Doubt

	// Abandoned is [model.DynamicServer.Abandoned].
	Abandoned bool
}

// New returns a server of unknown health. It has no checks until [Server.Assign] is called.
func New(service *model.Service, d Declaration) *Server {
	srv := &Server{service: service, decl: d.Server, weight: int32(d.Destination.Weight)}
	if d.Combiner != nil {
		srv.combined = &combinerState{needsRerun: true}
	}
	srv.setOrigin(d.Origin)
	srv.setFailing(d, time.Now())
	return srv
}

// Redeclare gives the server its declaration from a reloaded policy, and keeps its state. A weight that a command has
// set stays in effect unless the declared weight has changed.
func (srv *Server) Redeclare(service *model.Service, d Declaration) {
	if d.Destination.Weight != srv.decl.Destination.Weight {
		srv.weight = int32(d.Destination.Weight)
	}

	// This must precede the new declaration, whose rule may refer to checks that the server does not have yet.
	lastResult := srv.checkedHealth().result

	srv.service = service
	srv.decl = d.Server
	srv.setOrigin(d.Origin)
	srv.setFailing(d, time.Now())
	srv.DropView()

	if d.Combiner == nil {
		srv.combined = nil
		return
	}
	if srv.combined == nil {
		// Until a new Combiner has returned, the server keeps the health that it has.
		srv.combined = &combinerState{state: srv.health, result: lastResult, needsRerun: true}
	}
	srv.combined.forgetCall()
}

// UpdateListing applies what can change when a server is added or listed again: its origin, name, tags and weight, and
// the result of its registry. A weight that a command has set stays in effect unless the listed weight has changed.
func (srv *Server) UpdateListing(d Declaration, now time.Time) {
	srv.setFailing(d, now)
	if srv.Origin() != d.Origin {
		srv.setOrigin(d.Origin)
		srv.DropView()
	}

	hasNewWeight := srv.decl.Destination.Weight != d.Destination.Weight
	hasNewLabels := srv.decl.Name != d.Name || srv.decl.Tags != d.Tags
	if !hasNewWeight && !hasNewLabels {
		return
	}

	// Declarations are immutable, so the changes go into a copy.
	decl := *srv.decl
	decl.Name = d.Name
	decl.Tags = d.Tags
	decl.Destination.Weight = d.Destination.Weight
	srv.decl = &decl
	srv.DropView()

	if hasNewWeight {
		srv.SetWeight(d.Destination.Weight, now)
	}
}

// Assign gives the server a monitor for each check in its declaration. The caller must first remove
// [Server.RecoveryTimer] from its queue, because the server may discard that timer.
func (srv *Server) Assign(monitors *monitor.Set, now time.Time) {
	// A new check starts from the server's health, unless only a hold-down or the registry keeps the server down.
	initial := srv.health
	passesOwnChecks := srv.hasWorked && !srv.isFull
	if initial == model.StateDown && passesOwnChecks {
		initial = model.StateUp
	}
	srv.checks = monitors.Assign(srv, srv.checks, initial, now)

	srv.pruneRecovery()
	srv.updateWeight(now)
}

// Service returns the declaration of the service that the server belongs to.
func (srv *Server) Service() *model.Service { return srv.service }

// Declared returns the declaration of the server.
func (srv *Server) Declared() *model.Server { return srv.decl }

// Name returns the name under which the server is shown.
func (srv *Server) Name() string { return srv.decl.Name }

// NameOrAddr returns the name of the server at a destination, or the address if srv is nil.
func NameOrAddr(srv *Server, addr netip.AddrPort) string {
	if srv == nil {
		return addr.String()
	}
	return srv.Name()
}

// Addr returns the address that identifies the server within its service.
func (srv *Server) Addr() netip.AddrPort { return srv.decl.Destination.Addr }

// IsBackup reports whether the server's tags make it a backup; see [model.TierTag].
func (srv *Server) IsBackup() bool { return srv.decl.Tags.Tier() > 0 }

// Origin returns the server's [Declaration.Origin].
func (srv *Server) Origin() string {
	if srv.origin == nil {
		return ""
	}
	return *srv.origin
}

func (srv *Server) setOrigin(origin string) {
	srv.origin = nil
	if origin != "" {
		srv.origin = new(origin)
	}
}

// Checks returns the monitors that run the server's checks, in the order of their declarations.
func (srv *Server) Checks() []*monitor.Monitor { return srv.checks }

// Weight returns the configured weight: the declared one, unless [Server.SetWeight] has changed it.
func (srv *Server) Weight() int { return int(srv.weight) }

// Destination returns the destination that the server has in rotation, with its effective weight.
func (srv *Server) Destination() ipvs.Destination {
	d := srv.decl.Destination
	d.Weight = srv.effectiveWeight
	return d
}

// Configured is like [Server.Destination], but has the configured weight, without any adjustments.
func (srv *Server) Configured() ipvs.Destination {
	d := srv.decl.Destination
	d.Weight = srv.Weight()
	return d
}

// Ready reports whether the server's checks may run. They must wait until the kernel's table has been read, because
// the server's initial state depends on it.
func (srv *Server) Ready() bool { return srv.ready }

// SetReady allows the server's checks to run.
func (srv *Server) SetReady() { srv.ready = true }

// Remove records that the server is no longer declared, added or listed. From the next [Server.Update], only its own
// checks count, because neither its registry nor passive checks follow it any more.
func (srv *Server) Remove() {
	srv.removed = true
	srv.registry = nil
	srv.suspension = nil
	srv.DropView()
}

// Relist undoes [Server.Remove]. Handlers have not heard of the server meanwhile, so the next [Server.Update] reports
// its state like that of a new server, and it gets the same time to start.
func (srv *Server) Relist(now time.Time) {
	srv.removed = false
	srv.isRelisted = true
	srv.BeginStartup(now)
}

// Removed is true from [Server.Remove] until [Server.Relist].
func (srv *Server) Removed() bool { return srv.removed }
