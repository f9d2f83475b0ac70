package daemon

import (
	"context"
	"log/slog"
	"net"
	"net/netip"

	"luavs/engine/admin"
	"luavs/engine/dashboard"
	"luavs/engine/model"
)

// DashboardConfig says where the daemon serves the dashboard.
type DashboardConfig struct {
	Addr  netip.AddrPort // zero: nowhere
	Names []string       // of reverse proxies in front of it
}

// A dashboardPort is the listener of the dashboard. Its zero value serves nothing.
type dashboardPort struct {
	names    []string
	listener net.Listener
	problems []model.Problem // why there is no listener
}

// openDashboard opens the port. A director must start even if that is taken.
func openDashboard(c DashboardConfig, log *slog.Logger) *dashboardPort {
	if !c.Addr.IsValid() {
		return &dashboardPort{}
	}
	l, err := net.Listen("tcp", c.Addr.String())
	if err != nil {
		log.Warn("cannot serve the dashboard; running without it", "err", err)
		return &dashboardPort{problems: []model.Problem{model.NewProblem(model.ProblemDashboardFailed, "cannot serve the dashboard: "+err.Error())}}
	}
	return &dashboardPort{names: c.Names, listener: l}
}

func (d *dashboardPort) serve(ctx context.Context, of *admin.Server) error {
	if d.listener == nil {
		return nil
	}
	return (&dashboard.Server{View: of.View, Order: of.Order, Keys: of.Keys, Names: d.names}).Serve(ctx, d.listener)
}
