package status

import "luavs/engine/vrrp"

// ShowBackup sets [ServiceStatus.BackupOf] by the director's VIPs. The status must come from the engine or from
// [ReadJSON].
func (s *ServiceStatus) ShowBackup(vips []vrrp.Status) {
	if vip, isBackup := vrrp.BackupOf(vips, s.key.Addr.Addr()); isBackup {
		s.BackupOf = vip.String()
	}
}
