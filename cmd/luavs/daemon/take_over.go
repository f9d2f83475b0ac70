package daemon

import (
	"context"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"luavs/cmd/luavs/api"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// A predecessor is the daemon that is handing its clients over to this one. It is zero after a normal start.
type predecessor struct {
	sockets   proxy.Sockets
	readyFile *os.File

	// connections is the socket of readyFile. It is nil if the predecessor is 0.19.0, which passes no connections.
	connections *net.UnixConn

	// stateSocket is nil after a normal start, and once a request for the state has failed.
	stateSocket *os.File

	// isRelieved is closed once this daemon has the clients.
	isRelieved chan struct{}
}

// findPredecessor takes the inherited files. Programs that policies start inherit none of them.
func findPredecessor() predecessor {
	names, isSuccessor := os.LookupEnv(socketsVariable)
	if !isSuccessor {
		return predecessor{}
	}
	os.Unsetenv(socketsVariable)
	inherit := func(fd int, name string) *os.File {
		unix.CloseOnExec(fd)
		return os.NewFile(uintptr(fd), name)
	}

	old := predecessor{sockets: proxy.Sockets{}, readyFile: inherit(readyFD, "hand-over"), isRelieved: make(chan struct{})}
	conn, _ := net.FileConn(old.readyFile) // It fails for a pipe.
	old.connections, _ = conn.(*net.UnixConn)
	for i, name := range strings.Split(names, ",") {
		key, err := ipvs.ParseServiceKey(name)
		if err == nil {
			old.sockets[key] = inherit(firstSocketFD+i, name)
		} else if name == stateSocket {
			old.stateSocket = inherit(firstSocketFD+i, name)
		}
	}
	return old
}

func (old *predecessor) exists() bool { return old.readyFile != nil }

// state returns the current state of the predecessor, or the zero state if there is none to be had.
func (old *predecessor) state(log *slog.Logger) handOverState {
	if old.stateSocket == nil {
		return handOverState{}
	}
	s, err := requestState(old.stateSocket)
	if err != nil {
		log.Warn("cannot take over the state of the old daemon; continuing without it", "err", err)
		old.stateSocket.Close()
		old.stateSocket = nil
	}
	return s
}

// inherit gives the proxy the table of the predecessor, which the engine then adopts as it does a kernel's. It must be
// called before the policies load.
func (p *process) inherit(s handOverState) {
	// A policy that has added a service through the module ipvs expects that it can do so at each start of the proxy.
	declared := proxy.Snapshot{}
	for key, service := range s.Table {
		if s.Services[key] != nil {
			declared[key] = service
		}
	}
	if err := p.proxy.Restore(declared); err != nil {
		p.log.Warn("cannot take over the state of the old daemon; continuing without it", "err", err)
	}
	p.inheritClientsAndRoles(s)
}

// inheritClientsAndRoles takes the part of the state that keeps changing while the predecessor serves.
func (p *process) inheritClientsAndRoles(s handOverState) {
	p.proxy.RestoreClients(s.Table)
	p.vips.Inherit(s.VIPs)
}

// takeOver starts to accept clients on the inherited sockets, takes the open connections, and then notifies the old
// daemon. After a normal start it does nothing.
func (p *process) takeOver(ctx context.Context) error {
	old := &p.predecessor
	if !old.exists() {
		return nil
	}
	defer old.readyFile.Close()
	defer old.stateSocket.Close()
	p.inheritClientsAndRoles(old.state(p.log))

	socketCtx, cancel := context.WithTimeout(ctx, adoptTimeout)
	defer cancel()
	p.proxy.TakeOver(socketCtx)
	if err := p.takeConnections(); err != nil {
		return err
	}
	close(old.isRelieved)
	p.awaitVIPs(ctx)
	_, err := old.readyFile.Write([]byte{servesClients})
	return err
}

// takeConnections comes before the VIPs, so that a failure here causes no failover.
func (p *process) takeConnections() error {
	conn := p.predecessor.connections
	if conn == nil {
		return nil
	}
	defer conn.Close()
	if _, err := conn.Write([]byte{wantsConnections}); err != nil {
		return err
	}
	return p.proxy.Receive(proxy.Channel{Conn: conn, Timeout: messageTimeout})
}

// awaitTakeOver keeps a successor out of VRRP until it has the clients. The old daemon speaks for the director until
// then, and the two must not contradict each other. A successor that fails before also leaves the VIPs alone.
func (p *process) awaitTakeOver(ctx context.Context) {
	if !p.predecessor.exists() {
		return
	}
	select {
	case <-p.predecessor.isRelieved:
	case <-ctx.Done():
	}
}

// awaitVIPs waits until this daemon takes part in VRRP, so that the old one can fall silent without a failover. It
// gives up on a VIP that cannot be adopted, which the status reports.
func (p *process) awaitVIPs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, adoptTimeout)
	defer cancel()
	isUncertain := func(s vrrp.Status) bool { return s.Uncertain }
	api.PollUntil(ctx, adoptInterval, func() (bool, error) {
		return !slices.ContainsFunc(p.vips.Status(), isUncertain), nil
	})
}
