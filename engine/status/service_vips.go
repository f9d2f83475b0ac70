package status

import (
	"cmp"
	"net/netip"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// ServiceVIPs knows what the VIPs of a director mean for each virtual server. It is built once for a status, so that a
// virtual server costs no search through all VIPs.
type ServiceVIPs struct {
	// backups has [ServiceStatus.BackupOf] for the address of each VIP, and otherBackup has it for all other addresses.
	backups     map[netip.Addr]string
	otherBackup string

	// These have [ServiceStatus.VIPProblem]. A problem names either a vrrp or virtual servers.
	problemOfAddress map[netip.Addr]problem.Name
	problemOfService map[string]problem.Name
}

// ServiceVIPsOf takes the VIPs of a director and its open problems.
func ServiceVIPsOf(vips []vrrp.Status, ofDirector []problem.Problem) ServiceVIPs {
	v := ServiceVIPs{
		backups:          map[netip.Addr]string{},
		otherBackup:      backupTitle(vips, netip.Addr{}),
		problemOfAddress: map[netip.Addr]problem.Name{},
		problemOfService: map[string]problem.Name{},
	}
	for addr, withAddress := range vrrp.ByAddress(vips) {
		v.backups[addr] = backupTitle(withAddress, addr)
	}
	for _, p := range ofDirector {
		lacksVIP := p.Name == problem.NoMaster || p.Name == problem.VIPUnconfirmed
		if lacksVIP && !p.Silenced {
			v.addProblem(p, vips)
		}
	}
	return v
}

func backupTitle(vips []vrrp.Status, addr netip.Addr) string {
	if vip, isBackup := vrrp.BackupOf(vips, addr); isBackup {
		return vip.String()
	}
	return ""
}

func (v ServiceVIPs) addProblem(p problem.Problem, vips []vrrp.Status) {
	if p.VIPName == "" {
		for _, service := range p.Services {
			v.problemOfService[service] = p.Name
		}
		return
	}
	// A virtual server with another address may not depend on the vrrp.
	vip, _ := vrrp.Find(vips, p.VIPName)
	for _, a := range vip.Addresses {
		v.problemOfAddress[a.Prefix.Addr()] = p.Name
	}
}

// ShowVIP sets [ServiceStatus.BackupOf] and [ServiceStatus.VIPProblem].
func (s *ServiceStatus) ShowVIP(v ServiceVIPs) {
	addr := s.key().Addr.Addr()
	backup, isListed := v.backups[addr]
	if !isListed {
		backup = v.otherBackup
	}
	s.BackupOf = backup
	if !s.Monitor && !s.Leaving {
		// Only the problem of a vrrp can be certain, so it goes first.
		s.VIPProblem = cmp.Or(v.problemOfAddress[addr], v.problemOfService[s.Name], v.problemOfService[s.Service])
	}
}

// key returns the key of the virtual server. A status from the engine has the typed value. One that a program has
// decoded from JSON has only the text.
func (s *ServiceStatus) key() ipvs.ServiceKey {
	if s.View != nil {
		return s.View.Spec.ServiceKey
	}
	key, _ := ipvs.ParseServiceKey(s.Service) // An invalid key has no address, and so belongs to no VIP.
	return key
}
