package vrrp

import "luavs/ipvs"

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
