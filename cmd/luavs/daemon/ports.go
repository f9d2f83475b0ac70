package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/dashboard"
	"luavs/engine/model/problem"
)

// This file opens the daemon's ports and keeps them open, and has the keys that admit clients to the dashboard and the API.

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

// retryInterval is how often the daemon tries a port that it could not open, and examines its prerequisites.
const retryInterval = 5 * time.Second

// A port is a TCP port or Unix socket through which people and programs reach the daemon. Clients are served without
// it, so its failure is a problem and not an error, and it is retried until it works.
type port struct {
	// name completes "cannot serve", as in "the dashboard".
	name    string
	problem problem.Name
	log     *slog.Logger

	listen func() (net.Listener, error)

	// listener is nil while the port is not open. Once the task runs, only it uses the listener.
	listener net.Listener

	// failure says why the port is not served. It is nil otherwise.
	failure atomic.Pointer[string]
}

// open tries to listen.
func (p *port) open() error {
	l, err := p.listen()
	if err != nil {
		return err
	}
	p.listener = l
	if p.failure.Swap(nil) != nil {
		p.log.Info("listening again", "for", p.name)
	}
	return nil
}

// openOrReport tries to listen, and makes a failure a problem.
func (p *port) openOrReport() {
	if err := p.open(); err != nil {
		p.report(err)
	}
}

// report records a failure. Only the first of a series is logged.
func (p *port) report(err error) {
	text := "cannot serve " + p.name + ": " + err.Error()
	previous := p.failure.Swap(&text)
	switch {
	case previous != nil:
	case p.problem == problem.DashboardFailed:
		p.log.Warn("cannot serve the dashboard; running without it", "err", err)
	default:
		p.log.Warn("cannot listen; will retry", "for", p.name, "err", err)
	}
}

// task returns a task that serves the port, and opens it again after any failure.
func (p *port) task(serve func(context.Context, net.Listener) error) task {
	return func(ctx context.Context) error {
		for {
			if p.listener != nil {
				err := serve(ctx, p.listener)
				p.close()
				if ctx.Err() != nil {
					return ctx.Err()
				}
				p.report(err)
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(retryInterval):
			}
			p.openOrReport()
		}
	}
}

func (p *port) close() {
	if p.listener != nil {
		p.listener.Close()
		p.listener = nil
	}
}

func (p *port) problems() []problem.Problem {
	text := p.failure.Load()
	if text == nil {
		return nil
	}
	return []problem.Problem{problem.New(p.problem, *text).About(p.name)}
}

// openKeys returns the access keys of the dashboard and the API, or nil if the daemon serves neither. The API keys are
// saved under the name "dashboard" too, because existing state files have them there.
func (p *process) openKeys() *api.Keys {
	saved := p.store.Records("dashboard")
	switch {
	case p.ports.dashboard != nil:
		return api.NewKeys("http://"+p.dashboardAddr()+"/", saved)
	case p.ports.api != nil:
		return api.NewKeysWithoutDashboard(saved)
	}
	return nil
}

// dashboardAddr returns the address of the dashboard. The listener knows it better than the flag, whose port may be 0.
func (p *process) dashboardAddr() string {
	if l := p.ports.dashboard.listener; l != nil {
		return l.Addr().String()
	}
	return p.config.Dashboard.Addr.String()
}
