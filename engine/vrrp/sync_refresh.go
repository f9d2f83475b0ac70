package vrrp

import (
	"fmt"

	"luavs/ipvs"
)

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

// enableRefresh turns on the periodic refresh, unless the operator has changed one of its sysctls.
func enableRefresh(kernel ipvs.SyncDaemons) error {
	sysctls, ok := kernel.(syncSysctls)
	if !ok {
		return nil
	}
	for _, s := range refreshSysctls {
		value, err := sysctls.Sysctl(s.name)
		if err != nil {
			return refreshError(err)
		}
		if value != s.kernelDefault {
			return nil
		}
	}
	for _, s := range refreshSysctls {
		if err := sysctls.SetSysctl(s.name, s.value); err != nil {
			return refreshError(err)
		}
	}
	return nil
}

func refreshError(cause error) error {
	return fmt.Errorf("cannot turn on the periodic refresh, so a failover resets quiet connections: %w; "+
		`set net.ipv4.vs.sync_refresh_period to 10 and net.ipv4.vs.sync_threshold to "0 0"`, cause)
}
