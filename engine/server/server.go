package server

import (
	"net/netip"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/ipvs"
)

// Server is a real server of a service. There may be thousands: to save memory, fields that few of
// them need are pointers, nil for the others, and equal values are shared.
type Server struct {
	service         *model.Service
	decl            *model.Server
	origin          *string // nil: it is declared
	weight          int     // as it was last set
	effectiveWeight int
	since           time.Time
	reason          string
	checks          []*monitor.Monitor

	combined   *combinedVerdict  // nil: it has no Combiner
	recovery   *recovery         // nil: it has not gone down yet, or has neither hold-down nor slow start
	mark       *marking          // nil: none
	resumed    *time.Time        // when its mark ended; nil: it has one, or its checks have found it up or down since
	suspension *model.Suspension // nil: none
	past       *past             // nil: it was never new, marked or failed
	registry   *registryResult   // nil: its source has no objection
	view       *model.ServerView // nil: out of date

	health  health.State
	state   health.State
	failed  bool             // it is down, and a check has failed since it was up
	excuse  model.DownReason // OtherRole or NoPrimary if it is down only for that; otherwise noExcuse
	ready   bool             // see [monitor.Server]
	removed bool             // from its service

	passedOver bool // it was up before the process started, and not in rotation
	unproven   bool // see [Server.AwaitPass]
}

// Declaration is how a server belongs to a service: declared, added by code or listed by a source.
type Declaration struct {
	*model.Server
	Origin string // see [model.ServerView]
	AtOnce bool   // it enters rotation before its first check

	Failing bool // the health check of its registry fails
}

func (d Declaration) origin() *string {
	if d.Origin == "" {
		return nil
	}
	return new(d.Origin)
}

// New returns a server of unknown health.
func New(service *model.Service, d Declaration) *Server {
	srv := &Server{service: service, decl: d.Server, origin: d.origin(), weight: d.Destination.Weight}
	if d.Combiner != nil {
		srv.combined = &combinedVerdict{}
	}
	srv.setFailing(d.Failing, time.Now())
	return srv
}

// Redeclare gives the server the declarations of another config, and keeps its state. A weight that was
// set stays until another one is declared.
func (srv *Server) Redeclare(service *model.Service, d Declaration) {
	if d.Destination.Weight != srv.decl.Destination.Weight {
		srv.weight = d.Destination.Weight
	}
	_, result := srv.ownVerdict()
	srv.setFailing(d.Failing, time.Now())
	srv.service, srv.decl, srv.origin, srv.view = service, d.Server, d.origin(), nil
	switch c := srv.combined; {
	case d.Combiner == nil:
		srv.combined = nil
	case c == nil:
		srv.combined = &combinedVerdict{state: srv.health, result: result}
	default:
		c.inFlight, c.askAgain, c.ignoreNext = false, false, false
	}
}

// UpdateListing updates the name, the tags, the health and the weight with which the server is listed. A weight that
// was set stays until another one is listed.
func (srv *Server) UpdateListing(d Declaration, now time.Time) {
	srv.setFailing(d.Failing, now)
	if srv.Origin() != d.Origin {
		srv.origin, srv.view = d.origin(), nil
	}
	before, weight := srv.decl, d.Destination.Weight
	if before.Name == d.Name && before.Tags == d.Tags && before.Destination.Weight == weight {
		return
	}
	decl := *before
	decl.Name, decl.Tags, decl.Destination.Weight = d.Name, d.Tags, weight
	srv.decl, srv.view = &decl, nil
	if before.Destination.Weight != weight {
		srv.SetWeight(weight, now)
	}
}

// Assign gives the server the monitors of its checks. The recovery timer must not be in a queue,
// because the server may not need it any more.
func (srv *Server) Assign(monitors *monitor.Set, now time.Time) {
	state := srv.health
	if srv.recovery.isHeldDown(now) {
		state = health.StateUp // as its checks say
	}
	srv.checks = monitors.Assign(srv, srv.checks, state, now)
	srv.keepRecovery()
	srv.updateWeight(now)
}

// Monitors use only these methods of a server.
var _ monitor.Server = (*Server)(nil)

// Service returns the declaration of its service.
func (srv *Server) Service() *model.Service { return srv.service }

// Declared returns the declaration of the server.
func (srv *Server) Declared() *model.Server { return srv.decl }

// Weight returns the weight as configured, or as it was last set.
func (srv *Server) Weight() int { return srv.weight }

// Ready reports whether its checks may run.
func (srv *Server) Ready() bool { return srv.ready }

// SetReady allows its checks to run.
func (srv *Server) SetReady() { srv.ready = true }

// Name returns its name as declared.
func (srv *Server) Name() string { return srv.decl.Name }

// IsBackup reports whether its tags give it a tier.
func (srv *Server) IsBackup() bool { return srv.decl.Tags.Tier() > 0 }

// Addr returns its address.
func (srv *Server) Addr() netip.AddrPort { return srv.decl.Destination.Addr }

// Origin says why it belongs to the service, see [model.ServerView]; empty if it is declared.
func (srv *Server) Origin() string {
	if srv.origin == nil {
		return ""
	}
	return *srv.origin
}

// Checks returns its monitors, in the order of their declarations.
func (srv *Server) Checks() []*monitor.Monitor { return srv.checks }

// Destination returns its destination in rotation, with the effective weight.
func (srv *Server) Destination() ipvs.Destination {
	d := srv.decl.Destination
	d.Weight = srv.effectiveWeight
	return d
}

// Configured returns its destination with the weight as configured, or as it was last set.
func (srv *Server) Configured() ipvs.Destination {
	d := srv.decl.Destination
	d.Weight = srv.weight
	return d
}

// Remove marks the server as removed from its service. Later results for it are ignored.
func (srv *Server) Remove() { srv.removed = true }

// Removed reports whether it was removed from its service.
func (srv *Server) Removed() bool { return srv.removed }
