package vrrp

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

const (
	syncEvery = time.Second
	syncRetry = 10 * time.Second // after a sync daemon did not start; each try interrupts the one that runs
)

// A syncWish says where the sync daemons should run. The zero syncWish wants none.
type syncWish struct {
	daemon  ipvs.Daemon
	trouble string // why the interface cannot be used
	binding binding
}

// A binding is what a sync daemon reads of its interface when it starts. If that changes, the kernel still
// lists the daemon, but no connection is copied.
type binding struct {
	index  int
	mtu    uint32
	source netip.Addr
}

func newSyncWish(s Spec, all links) syncWish {
	l := all.get(s.Sync)
	id := s.ID
	if s.HasSyncID {
		id = s.SyncID
	}
	w := syncWish{ipvs.Daemon{Interface: s.Sync, SyncID: int(id)}, all.trouble(s.Sync), binding{index: l.index, mtu: l.mtu}}
	if first := slices.IndexFunc(l.addrs, func(a assigned) bool { return a.prefix.Addr().Is4() }); first >= 0 {
		w.binding.source = l.addrs[first].prefix.Addr()
	}
	return w
}

// A syncer keeps the sync daemons as declared. It leaves them alone unless a spec has, or had, the field Sync.
type syncer struct {
	net     network
	wishes  chan syncWish
	holding chan bool
	noted   chan struct{}

	wish    syncWish
	owns    bool
	bound   binding // of the daemons that run; zero if it is not known
	holders int     // that have addresses
	failure error
	retry   time.Time
}

func newSyncer(net network) *syncer {
	return &syncer{net: net, wishes: make(chan syncWish, 1), holding: make(chan bool), noted: make(chan struct{})}
}

// noteHolder counts a holder in or out, and returns when the daemons suit that. Any goroutine may call it.
func (s *syncer) noteHolder(holds bool) {
	s.holding <- holds
	<-s.noted
}

// run reports each change of what is wrong, until ctx ends.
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
			s.owns, s.retry = true, time.Time{}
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

func (s *syncer) count(holds bool) {
	hadNone := s.holders == 0
	if holds {
		s.holders++
	} else {
		s.holders--
	}
	if s.owns && hadNone != (s.holders == 0) {
		s.reconcile()
	}
}

// reconcile runs both roles on all directors, so that nothing has to change at a take-over. But with
// backup_only, the kernel forwards nothing while the backup daemon runs.
func (s *syncer) reconcile() {
	kernel, err := s.net.syncDaemons()
	if err != nil {
		s.failure = err
		return
	}
	roles := []ipvs.Role{ipvs.Master, ipvs.Backup}
	if s.holders > 0 && isBackupOnly(kernel) {
		roles = roles[:1]
		_, err = ipvs.EnsureDaemon(kernel, ipvs.Daemon{Role: ipvs.Backup})
	}
	switch {
	case err != nil:
		s.failure = err
	case s.wish.trouble != "": // a misspelt name leaves the daemons as they are
		s.failure, s.bound = errors.New(s.wish.trouble), binding{}
	case !time.Now().Before(s.retry):
		s.ensure(kernel, roles)
	}
}

func (s *syncer) ensure(kernel ipvs.SyncDaemons, roles []ipvs.Role) {
	s.failure = s.stopUnbound(kernel)
	for _, role := range roles {
		want := s.wish.daemon
		want.Role = role
		if s.failure == nil {
			_, s.failure = ipvs.EnsureDaemon(kernel, want)
		}
	}
	if s.failure != nil {
		s.retry = time.Now().Add(syncRetry)
		return
	}
	s.bound, s.owns = s.wish.binding, s.wish != syncWish{}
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

func isBackupOnly(kernel ipvs.SyncDaemons) bool {
	sysctls, ok := kernel.(interface{ Sysctl(string) (string, error) })
	if !ok {
		return false
	}
	value, _ := sysctls.Sysctl("backup_only") // what cannot be read has its default
	return value == "1"
}
