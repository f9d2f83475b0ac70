package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/dashboard"
	"luavs/engine/model/problem"
)

// ports are all ports of the daemon. One that is not configured is nil.
type ports struct {
	admin, statusGroup, reportGroup, metrics, api, dashboard *port
}

func (ps ports) configured() []*port {
	all := []*port{ps.admin, ps.statusGroup, ps.reportGroup, ps.metrics, ps.api, ps.dashboard}
	return slices.DeleteFunc(all, func(p *port) bool { return p == nil })
}

func (ps ports) problems() (all []problem.Problem) {
	for _, p := range ps.configured() {
		all = append(all, p.problems()...)
	}
	return all
}

// newPort returns a port that is not open yet.
func (p *process) newPort(name string, listen func() (net.Listener, error)) *port {
	return &port{name: name, problem: problem.ListenerFailed, log: p.log, listen: listen}
}

// openAdminSocket returns an error only if another daemon uses the socket, because the two would then compete.
func (p *process) openAdminSocket() error {
	p.ports.admin = p.newPort("commands", func() (net.Listener, error) { return api.Listen(p.config.Socket) })
	err := p.ports.admin.open()
	if errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	if err != nil {
		p.ports.admin.report(err)
	}
	return nil
}

// openOptionalPorts opens the ports that flags ask for, as far as it can.
func (p *process) openOptionalPorts() {
	c := p.config
	p.ports.statusGroup = p.openGroupSocket(api.StatusPart, c.StatusGroup)
	p.ports.reportGroup = p.openGroupSocket(api.ReportPart, c.ReportGroup)
	if c.MetricsAddr != "" {
		p.ports.metrics = p.newPort("the metrics", func() (net.Listener, error) { return net.Listen("tcp", c.MetricsAddr) })
		p.ports.metrics.openOrReport()
	}
	if c.API.Addr.IsValid() {
		p.api = newAPIPort(c.API)
		p.ports.api = p.newPort("the API", p.api.listen)
		p.ports.api.openOrReport()
	}
	if c.Dashboard.Addr.IsValid() {
		p.ports.dashboard = p.newPort("the dashboard", func() (net.Listener, error) { return net.Listen("tcp", c.Dashboard.Addr.String()) })
		p.ports.dashboard.problem = problem.DashboardFailed
		p.ports.dashboard.openOrReport()
	}
}

// openGroupSocket opens a restricted admin socket, which serves one part of the routes to the members of a Unix group.
// It returns nil if there is no group.
func (p *process) openGroupSocket(part api.Part, group string) *port {
	if group == "" {
		return nil
	}
	listen := func() (net.Listener, error) { return api.ListenGroup(p.config.Socket, part, group) }
	socket := p.newPort(fmt.Sprintf("--%s-group", part), listen)
	socket.openOrReport()
	return socket
}

// portTasks returns a task for each configured port.
func (p *process) portTasks(server *api.Server, collector metricsSource) (all []task) {
	add := func(port *port, serve func(context.Context, net.Listener) error) {
		if port != nil {
			all = append(all, port.task(serve))
		}
	}
	serveGroup := func(part api.Part) func(context.Context, net.Listener) error {
		return func(ctx context.Context, l net.Listener) error { return server.ServeGroup(ctx, l, part) }
	}
	pages := &dashboard.Server{
		View: server.View, Forecast: p.engine.Forecast, Command: server.Command,
		Keys: server.Keys, Names: p.config.Dashboard.Names,
	}

	add(p.ports.admin, server.Serve)
	add(p.ports.statusGroup, serveGroup(api.StatusPart))
	add(p.ports.reportGroup, serveGroup(api.ReportPart))
	add(p.ports.metrics, collector.serve)
	add(p.ports.api, server.ServeAPI)
	add(p.ports.dashboard, pages.Serve)
	return all
}
