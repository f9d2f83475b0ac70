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
	// Addr is the address to listen on. The zero value disables the dashboard.
	Addr netip.AddrPort

	// Names are the host names of reverse proxies in front of the dashboard.
	Names []string
}

// A dashboardPort is the listener of the dashboard. Its zero value serves nothing.
type dashboardPort struct {
	names    []string
	listener net.Listener

	// problems says why there is no listener, if the dashboard is enabled.
	problems []model.Problem
}

// openDashboard starts to listen for the dashboard, if it is enabled. A director must start even if the port is taken,
// so a failure becomes a problem in the status instead of an error.
func openDashboard(c DashboardConfig, log *slog.Logger) *dashboardPort {
	if !c.Addr.IsValid() {
		return &dashboardPort{}
	}
	l, err := net.Listen("tcp", c.Addr.String())
	if err != nil {
		log.Warn("cannot serve the dashboard; running without it", "err", err)
		failure := model.NewProblem(model.ProblemDashboardFailed, "cannot serve the dashboard: "+err.Error())
		return &dashboardPort{problems: []model.Problem{failure}}
	}
	return &dashboardPort{names: c.Names, listener: l}
}

func (d *dashboardPort) serve(ctx context.Context, backend *admin.Server) error {
	if d.listener == nil {
		return nil
	}
	server := &dashboard.Server{View: backend.View, Order: backend.Order, Keys: backend.Keys, Names: d.names}
	return server.Serve(ctx, d.listener)
}
