package daemon

import (
	"context"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"luavs/engine/model/problem"
)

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
