package status

import (
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
)

// ShowVIP sets [ServiceStatus.BackupOf] and [ServiceStatus.VIPProblem] by the director's VIPs and open problems.
func (s *ServiceStatus) ShowVIP(vips []vrrp.Status, ofDirector []problem.Problem) {
	s.ShowBackup(vips)
	if s.Monitor || s.Leaving {
		return
	}
	for _, p := range ofDirector {
		if !p.Silenced && s.lacksVIPBy(p, vips) {
			s.VIPProblem = p.Name
		}
	}
}

func (s *ServiceStatus) lacksVIPBy(p problem.Problem, vips []vrrp.Status) bool {
	if p.Name != problem.NoMaster && p.Name != problem.VIPUnconfirmed {
		return false
	}
	if p.VIPName == "" {
		return slices.Contains(p.Services, s.Name) || slices.Contains(p.Services, s.Service)
	}
	// A virtual server with another address may not depend on the vrrp.
	vip, _ := vrrp.Find(vips, p.VIPName)
	own := s.key().Addr.Addr()
	return slices.ContainsFunc(vip.Addresses, func(a vrrp.Address) bool { return a.Prefix.Addr() == own })
}
