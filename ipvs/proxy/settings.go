package proxy

import (
	"syscall"

	"luavs/ipvs"
)

// Info returns what a kernel would.
func (p *Proxy) Info() (ipvs.Info, error) { return p.table.Info() }

// Timeouts returns what was set, or else the defaults of the kernel.
func (p *Proxy) Timeouts() (ipvs.Timeouts, error) { return p.table.Timeouts() }

// Sysctl returns the value that describes the proxy best.
func (p *Proxy) Sysctl(name string) (string, error) { return p.table.Sysctl(name) }

// Daemons returns nil: there are no sync daemons.
func (p *Proxy) Daemons() ([]ipvs.Daemon, error) { return nil, nil }

// StopDaemon returns [ipvs.ErrNoDaemon].
func (p *Proxy) StopDaemon(r ipvs.Role) error { return p.table.StopDaemon(r) }

// StartDaemon returns an error: connections cannot move to another machine.
func (p *Proxy) StartDaemon(ipvs.Daemon) error {
	return refuse("start a sync daemon", "connections end with this process")
}

// SetTimeouts makes the proxy reset TCP connections that move no data for t.TCP. Until then, it has no idle timeout.
// The other timeouts cannot be changed.
func (p *Proxy) SetTimeouts(t ipvs.Timeouts) error {
	if t.TCP == 0 || t.TCPFIN != 0 || t.UDP != 0 {
		return refuse("set timeouts", "only tcp can be set")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.table.SetTimeouts(t); err != nil {
		return err
	}
	for _, w := range p.workers {
		w.idleTimeout.Store(int64(t.TCP))
	}
	return nil
}

// SetSysctl returns an error: the variables are the kernel's.
func (p *Proxy) SetSysctl(name, _ string) error {
	return refuse("set "+name, "the variables of net.ipv4.vs are for the kernel's IPVS")
}

func refuse(op, reason string) error {
	return &ipvs.Error{Op: op, Errno: syscall.EOPNOTSUPP, Reason: "--dataplane proxy cannot do this: " + reason}
}
