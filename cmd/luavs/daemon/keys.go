package daemon

import "luavs/cmd/luavs/api"

// openKeys returns the access keys of the dashboard and the API, or nil if the daemon serves neither. The API keys are
// saved under the name "dashboard" too, because existing state files have them there.
func (p *process) openKeys() *api.Keys {
	saved := p.store.Records("dashboard")
	switch {
	case p.ports.dashboard != nil:
		return api.NewKeys("http://"+p.dashboardAddr()+"/", saved)
	case p.ports.api != nil:
		return api.NewKeysWithoutDashboard(saved)
	}
	return nil
}

// dashboardAddr returns the address of the dashboard. The listener knows it better than the flag, whose port may be 0.
func (p *process) dashboardAddr() string {
	if l := p.ports.dashboard.listener; l != nil {
		return l.Addr().String()
	}
	return p.config.Dashboard.Addr.String()
}
