package status

import (
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// ShowBackup sets [ServiceStatus.BackupOf] by the director's VIPs.
func (s *ServiceStatus) ShowBackup(vips []vrrp.Status) {
	if len(vips) == 0 {
		return
	}
	if vip, isBackup := vrrp.BackupOf(vips, s.key().Addr.Addr()); isBackup {
		s.BackupOf = vip.String()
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
