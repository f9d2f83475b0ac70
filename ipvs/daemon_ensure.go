package ipvs

import (
	"errors"
	"slices"
)

// SyncDaemons manages the kernel threads that copy connections between directors: a [Client] or a [Memory].
type SyncDaemons interface {
	Daemons() ([]Daemon, error)
	StartDaemon(Daemon) error
	StopDaemon(Role) error
}

// EnsureDaemon leaves one daemon in the role of want, or none if want has no interface, and reports whether
// that needed a change. If the new daemon does not start, the old one goes on.
func EnsureDaemon(k SyncDaemons, want Daemon) (changed bool, err error) {
	all, err := k.Daemons()
	i := slices.IndexFunc(all, func(d Daemon) bool { return d.Role == want.Role })
	switch {
	case err != nil, i < 0 && want.Interface == "", i >= 0 && all[i].Matches(want):
		return false, err
	case i < 0:
		return true, k.StartDaemon(want)
	}
	if err := k.StopDaemon(want.Role); err != nil || want.Interface == "" {
		return true, err
	}
	if err := k.StartDaemon(want); err != nil {
		return true, errors.Join(err, k.StartDaemon(all[i]))
	}
	return true, nil
}
