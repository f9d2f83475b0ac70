package status

import (
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// ShowBackup sets [ServiceStatus.BackupOf] by the director's VIPs.
func (s *ServiceStatus) ShowBackup(vips []vrrp.Status) {
	if len(vips) == 0 {
		return
	}
	key, _ := ipvs.ParseServiceKey(s.Service) // the engine has formatted it
	if vip, isBackup := vrrp.BackupOf(vips, key.Addr.Addr()); isBackup {
		s.BackupOf = vip.String()
	}
}
