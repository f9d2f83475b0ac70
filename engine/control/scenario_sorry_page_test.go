package control

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
)

// pagePorts stands in for the network when the engine of a scenario (see TestScenarios) opens the port of a sorry page.
// A real socket would stop the virtual time.
type pagePorts struct {
	// areTaken simulates that another program listens on the ports.
	areTaken atomic.Bool
}

func (p *pagePorts) listen(netip.AddrPort) (net.Listener, error) {
	if p.areTaken.Load() {
		return nil, errors.New("address already in use")
	}
	return &idleListener{closed: make(chan struct{})}, nil
}

// idleListener is a [net.Listener] to which no client ever connects.
type idleListener struct {
	closed    chan struct{}
	closeOnce sync.Once
}

func (l *idleListener) Accept() (net.Conn, error) {
	<-l.closed
	return nil, net.ErrClosed
}

func (l *idleListener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return nil
}

func (l *idleListener) Addr() net.Addr { return &net.TCPAddr{} }

// setPagePorts implements the command "page-ports taken|free".
func (s *scenario) setPagePorts(args []string) error {
	s.pages.areTaken.Store(args[0] == "taken")
	return nil
}
