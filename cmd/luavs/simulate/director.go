package simulate

import (
	"errors"
	"net/netip"
	"slices"
	"sync/atomic"

	"luavs/engine/ha/simnet"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// A director is a machine that runs LuaVS. Only the goroutine of the story starts, stops and disconnects it.
type director struct {
	*site
	name   string // It is empty for a lone director.
	index  int
	kernel *kernel
	files  policyFiles
	disk   *store.MemoryDisk

	// port is nil for a lone director.
	port *simnet.Port

	// process is the daemon that runs or has run last, or nil.
	process atomic.Pointer[process]

	// holdings is nil until a daemon in a pair has started.
	holdings atomic.Pointer[[]holding]

	// peerAddr is the director's address for share. It is nil until a policy has declared that.
	peerAddr atomic.Pointer[netip.Addr]

	// The director lacks whatever the test has taken from it.
	lacksPower, lacksLink, lacksPeer, lacksServers atomic.Bool

	// These wait for the next start of the daemon.
	unstored  []storeWrite
	documents []document
}

func (s *site) addDirector() {
	d := &director{site: s, index: len(s.directors), disk: &store.MemoryDisk{}}
	d.kernel = newKernel(d)
	s.directors = append(s.directors, d)
}

// running returns the daemon, or nil if none runs.
func (d *director) running() *process {
	p := d.process.Load()
	if p == nil || p.ctx.Err() != nil {
		return nil
	}
	return p
}

// applyFiles makes the present files active, and starts the daemon if it does not run. It fails only if that has not
// replaced the given policies, because the test has already had the errors of others. A director without power reads the
// files when it returns.
func (d *director) applyFiles(policies ...string) error { return d.reload(policies, nil) }

// requestReload is like applyFiles, but counts as luavs reload for the policies, which confirms an emptied list.
func (d *director) requestReload(policies ...string) error { return d.reload(policies, policies) }

func (d *director) reload(policies, requested []string) error {
	p := d.running()
	if p == nil && d.lacksPower.Load() {
		return nil
	}
	if p == nil {
		return d.start()
	}
	before := d.policies()
	err := p.Policies.ReloadChanged(p.ctx, requested...)
	pass(0)
	if slices.ContainsFunc(policies, func(path string) bool { return d.policies()[path] == before[path] }) {
		return d.noteLoad(err)
	}
	return nil
}

func (d *director) noteLoad(err error) error {
	// The rest of the error says which version still runs, which differs between scenarios with the same fault.
	if mistakes, hasMistakes := errors.AsType[*policy.LoadErrors](err); hasMistakes {
		d.observer.noteLoadError(mistakes)
	} else if err != nil {
		d.observer.noteLoadError(err)
	}
	return err
}

// start starts the daemon, and boots the director first if it has had no power. As in production, a policy with an error
// continues with its last good version.
func (d *director) start() error {
	previous := d.process.Load()
	previous.awaitExit()
	if d.lacksPower.Load() {
		d.boot()
	}
	if d.port != nil {
		d.port.DropAdverts()
	}

	p, err := newProcess(d)
	if err != nil {
		return err
	}
	d.process.Store(p)
	err = p.start()
	d.noteVIPs()
	pass(0)
	isTolerated := previous != nil && d.running() != nil
	if err != nil && !isTolerated {
		return d.noteLoad(err)
	}
	return d.deliverDocuments()
}

// shutDown ends the daemon as SIGTERM does.
func (d *director) shutDown() {
	if p := d.running(); p != nil {
		p.terminate()
		p.awaitExit()
	}
}

// powerOff ends the director in an instant. Its daemon needs a moment to exit, but can change nothing any more.
func (d *director) powerOff() {
	d.lacksPower.Store(true)
	d.updateNetwork()
	d.disk = d.disk.Copy()
	d.process.Load().kill()
}

// boot gives the director a new kernel.
func (d *director) boot() {
	d.kernel.reset()
	if d.port != nil {
		for address := range d.port.Addresses() {
			d.port.RemoveAddress(address)
		}
		d.holdings.Store(nil)
	}
	d.lacksPower.Store(false)
	d.updateNetwork()
}

// updateNetwork connects or disconnects the director according to what it lacks.
func (d *director) updateNetwork() {
	if d.pair == nil {
		return
	}
	isCut := d.lacksPower.Load() || d.lacksLink.Load() || d.lacksPeer.Load()
	d.port.Cut(isCut)
	if addr := d.peerAddr.Load(); addr != nil {
		d.pair.peers.Cut(*addr, isCut)
	}
	if hasLink := !d.lacksLink.Load(); hasLink != d.port.HasLink() {
		d.port.SetLink(hasLink)
	}
	d.noteVIPs()
}

// cannotReach reports whether an address is that of a real server from which the director is cut off.
func (d *director) cannotReach(addr netip.AddrPort) (isCut bool) {
	if !d.lacksServers.Load() || addr.Addr().IsLoopback() {
		return false
	}
	d.locked(func() {
		for server := range d.serverNames {
			isCut = isCut || server.Addr() == addr.Addr()
		}
	})
	return isCut
}

// policies returns the policies that are active, or were when the daemon stopped, by path.
func (d *director) policies() map[string]*reload.Policy {
	if p := d.process.Load(); p != nil {
		return p.Policies.Active()
	}
	return nil
}

// services returns the status of all virtual servers.
func (d *director) services() (all []status.ServiceStatus) {
	p := d.running()
	if p == nil {
		return nil
	}
	status, _ := p.Engine.Status(p.ctx) // it runs
	for _, active := range status.Policies {
		all = append(all, active.Services...)
	}
	return all
}
