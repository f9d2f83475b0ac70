package vrrp

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// The kernel's sync daemons copy connections between directors, so that those survive a failover. The daemons run while a
// spec requests them.

const (
	// syncEvery is how often the sync daemons are compared with the wish.
	syncEvery = time.Second

	// syncRetry is the delay after a daemon has failed to start. Each attempt interrupts the other daemon.
	syncRetry = 10 * time.Second
)

// A syncWish says where the sync daemons should run. The zero syncWish wants none.
type syncWish struct {
	daemon  ipvs.Daemon
	binding binding

	// trouble says why the interface cannot be used.
	trouble string
}

// A binding is what a sync daemon reads of its interface when it starts. If that changes, the kernel still
// lists the daemon, but no connection is copied.
type binding struct {
	index  int
	mtu    uint32
	source netip.Addr
}

func newSyncWish(s Spec, all links) syncWish {
	id := s.ID
	if s.HasSyncID {
		id = s.SyncID
	}
	l := all.get(s.Sync)
	return syncWish{
		daemon:  ipvs.Daemon{Interface: s.Sync, SyncID: int(id)},
		binding: binding{index: l.index, mtu: l.mtu, source: l.firstIPv4()},
		trouble: all.trouble(s.Sync),
	}
}

// A syncer keeps the IPVS connection sync daemons as declared. It runs in a goroutine of its own.
type syncer struct {
	net    network
	wishes chan syncWish

	// holding and noted carry the request and the response of [syncer.noteHolder].
	holding chan bool
	noted   chan struct{}

	wish syncWish

	// owns is true from a wish for daemons until they have been stopped again. Otherwise, the syncer leaves them alone.
	owns bool

	// bound is the binding of the running daemons, or zero if that is not known.
	bound binding

	// holders counts the holders that have VIPs.
	holders int

	failure error
	retryAt time.Time
}

func newSyncer(net network) *syncer {
	return &syncer{net: net, wishes: make(chan syncWish, 1), holding: make(chan bool), noted: make(chan struct{})}
}

// noteHolder counts a holder in or out, and returns when the daemons suit that. Any goroutine may call it.
func (s *syncer) noteHolder(holds bool) {
	s.holding <- holds
	<-s.noted
}

// run follows the wishes until ctx ends, and reports each change of its problem.
func (s *syncer) run(ctx context.Context, report func(problem string)) {
	reported := ""
	for {
		var tick <-chan time.Time
		if s.owns {
			tick = time.After(syncEvery)
		}
		select {
		case <-ctx.Done():
			return
		case s.wish = <-s.wishes:
			s.owns = true
			s.retryAt = time.Time{}
			s.reconcile()
		case holds := <-s.holding:
			s.count(holds)
			s.noted <- struct{}{}
		case <-tick:
			s.reconcile()
		}
		if problem := s.problem(); problem != reported {
			reported = problem
			report(problem)
		}
	}
}

func (s *syncer) problem() string {
	if s.failure == nil {
		return ""
	}
	return "sync: " + s.failure.Error()
}

// count records that a holder has taken or released its VIPs. Only the first and the last affect the daemons.
func (s *syncer) count(holds bool) {
	wasMaster := s.holders > 0
	if holds {
		s.holders++
	} else {
		s.holders--
	}
	isMaster := s.holders > 0
	if s.owns && isMaster != wasMaster {
		s.reconcile()
	}
}

// reconcile runs both daemons on all directors, so that nothing has to change at a takeover. The exception is a master
// with the sysctl backup_only, whose kernel would forward nothing while the backup daemon runs.
func (s *syncer) reconcile() {
	kernel, err := s.net.syncDaemons()
	if err != nil {
		s.failure = err
		return
	}
	roles := []ipvs.Role{ipvs.Master, ipvs.Backup}
	if s.holders > 0 && isBackupOnly(kernel) {
		roles = []ipvs.Role{ipvs.Master}
		stopped := ipvs.Daemon{Role: ipvs.Backup}
		if _, err := ipvs.EnsureDaemon(kernel, stopped); err != nil {
			s.failure = err
			return
		}
	}
	if s.wish.trouble != "" {
		// The name may only be misspelt, so the daemons stay as they are.
		s.failure = errors.New(s.wish.trouble)
		s.bound = binding{}
		return
	}
	if time.Now().Before(s.retryAt) {
		return
	}

	s.failure = s.ensure(kernel, roles)
	if s.failure != nil {
		s.retryAt = time.Now().Add(syncRetry)
		return
	}
	s.bound = s.wish.binding
	s.owns = s.wish != syncWish{}
	if s.owns {
		enableRefresh(kernel)
	}
}

// ensure starts, restarts or stops the daemons with some roles, as the wish requires.
func (s *syncer) ensure(kernel ipvs.SyncDaemons, roles []ipvs.Role) error {
	if err := s.stopUnbound(kernel); err != nil {
		return err
	}
	for _, role := range roles {
		wanted := s.wish.daemon
		wanted.Role = role
		if _, err := ipvs.EnsureDaemon(kernel, wanted); err != nil {
			return err
		}
	}
	return nil
}

// stopUnbound stops the daemons on the interface, unless they are known to have started on it as it is now.
func (s *syncer) stopUnbound(kernel ipvs.SyncDaemons) error {
	if s.bound == s.wish.binding {
		return nil
	}
	all, err := kernel.Daemons()
	for _, d := range all {
		if d.Interface == s.wish.daemon.Interface {
			err = errors.Join(err, kernel.StopDaemon(d.Role))
		}
	}
	return err
}

// isBackupOnly reports whether the sysctl backup_only is set. If it cannot be read, its default applies.
func isBackupOnly(kernel ipvs.SyncDaemons) bool {
	sysctls, ok := kernel.(syncSysctls)
	if !ok {
		return false
	}
	value, err := sysctls.Sysctl("backup_only")
	return err == nil && value == "1"
}

// syncSysctls is the part of a kernel that has the settings of its sync daemons.
type syncSysctls interface {
	Sysctl(name string) (string, error)
	SetSysctl(name, value string) error
}

// refreshSysctls have connections copied every ten seconds, and not by their count of packets, which a quiet one never
// reaches. A threshold with a period would apply even so; see ip_vs_sync_conn_needed. It comes last, because without
// either period the kernel would copy a connection only once.
var refreshSysctls = []struct{ name, kernelDefault, value string }{
	{"sync_refresh_period", "0", "10"},
	{"sync_threshold", "3 50", "0 0"},
}

// enableRefresh turns on the periodic refresh, unless the operator has changed one of its sysctls. The daemons work
// without it, and a container may be unable to write them, so an error is left to the doctor's finding sync-refresh-off.
func enableRefresh(kernel ipvs.SyncDaemons) {
	sysctls, ok := kernel.(syncSysctls)
	if !ok {
		return
	}
	for _, s := range refreshSysctls {
		value, err := sysctls.Sysctl(s.name)
		if err != nil || value != s.kernelDefault {
			return
		}
	}
	for _, s := range refreshSysctls {
		if err := sysctls.SetSysctl(s.name, s.value); err != nil {
			return
		}
	}
}
