package daemon

import (
	"context"
	"log/slog"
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
	readyPipe *os.File

	// stateSocket is nil after a normal start, and once a request for the state has failed.
	stateSocket *os.File

	// isRelieved is closed once this daemon accepts the clients.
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

	old := predecessor{sockets: proxy.Sockets{}, readyPipe: inherit(readyFD, "hand-over"), isRelieved: make(chan struct{})}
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

func (old *predecessor) exists() bool { return old.readyPipe != nil }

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

// takeOver starts to accept clients on the inherited sockets, and then notifies the old daemon. After a normal start it
// does nothing.
func (p *process) takeOver(ctx context.Context) error {
	old := &p.predecessor
	if !old.exists() {
		return nil
	}
	defer old.readyPipe.Close()
	defer old.stateSocket.Close()
	p.inheritClientsAndRoles(old.state(p.log))

	socketCtx, cancel := context.WithTimeout(ctx, adoptTimeout)
	defer cancel()
	p.proxy.TakeOver(socketCtx)
	close(old.isRelieved)
	p.awaitVIPs(ctx)
	_, err := old.readyPipe.Write([]byte{1})
	return err
}

// awaitTakeOver keeps a successor out of VRRP until it accepts clients. The old daemon speaks for the director until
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
