package daemon

import "luavs/engine/admin"

// openKeys returns the access keys of the dashboard and the API, or nil if the daemon serves neither. The API keys are
// saved under the name "dashboard" too, because existing state files have them there.
func (p *process) openKeys() *admin.Keys {
	saved := p.store.Records("dashboard")
	switch {
	case p.dashboard.listener != nil:
		return admin.NewKeys("http://"+p.dashboard.listener.Addr().String()+"/", saved)
	case p.api.listener != nil:
		return admin.NewKeysWithoutDashboard(saved)
	}
	return nil
}
