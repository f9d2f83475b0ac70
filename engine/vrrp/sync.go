package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/ipvs"
)

// SyncDaemons are the kernel threads that copy connections between directors.
type SyncDaemons interface {
	Daemons() ([]ipvs.Daemon, error)
	StartDaemon(ipvs.Daemon) error
	StopDaemon(ipvs.Role) error
}

// keepSyncing keeps the sync daemons as declared until ctx ends. It leaves them alone unless a spec has, or
// had, the field Sync.
func (s *Set) keepSyncing(ctx context.Context) {
	owner, last := "", ""
	repeat(ctx, time.Second, func() {
		var want ipvs.Daemon
		for _, o := range s.orders().All {
			if o.Spec.Sync != "" {
				owner, want = o.Spec.Name, ipvs.Daemon{Interface: o.Spec.Sync, SyncID: int(o.Spec.ID)}
			}
		}
		if owner == "" {
			return
		}
		// With both roles on all directors, nothing has to change at a take-over.
		problem := ""
		if err := cmp.Or(s.ensureDaemon(ipvs.Master, want), s.ensureDaemon(ipvs.Backup, want)); err != nil {
			if problem = fmt.Sprintf("sync: %v", err); problem != last {
				s.tell(event{owner, "problem", problem})
			}
		} else if want.Interface == "" {
			owner = ""
		}
		s.locked(func() { s.syncFailure, last = problem, problem })
	})
}

// ensureDaemon leaves one daemon in a role, or none if want has no interface.
func (s *Set) ensureDaemon(role ipvs.Role, want ipvs.Daemon) error {
	want.Role = role
	all, err := s.Kernel.Daemons()
	if i := slices.IndexFunc(all, func(d ipvs.Daemon) bool { return d.Role == role }); i >= 0 {
		if all[i].Matches(want) {
			return nil
		}
		err = s.Kernel.StopDaemon(role)
	}
	if err != nil || want.Interface == "" {
		return err
	}
	return s.Kernel.StartDaemon(want)
}
