package control

import (
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/pool/override"
)

// settleRuns acts on the admin states of the jobs, handlers, remedies, rolls and waits that have ended; see
// [model.RunKind].
func (l *loop) settleRuns(s *service) {
	unfinished, hasChanged := s.commands.SettleRuns()
	if hasChanged {
		l.changes.add(s, rotationChanged)
	}
	for _, mark := range unfinished {
		switch {
		case mark.Run.Kind == model.RunRepair:
			l.log.Info("remedy: released a server after an interrupted run", "service", s.key(), "server", mark.Server)
			l.endCommand(s, override.KeyOf(mark.Record), l.policyAuthor())
		case mark.Run.Kind == model.RunWait:
			l.log.Info("released a server after an unfinished wait for its drain", "service", s.key(), "server", mark.Server)
			l.endCommand(s, override.KeyOf(mark.Record), l.policyAuthor())
		case s.isManaged():
			// Only the kernel's table tells whether the server of a lost roll was still draining.
			l.settleRoll(s, mark.Record, mark.End)
		}
	}
}

// sharedRuns returns the runs that are responsible for the admin states of a service, on any director.
func (l *loop) sharedRuns(s *service) override.SharedRuns {
	isBackup := func() bool {
		vips := l.shared.elections.VIPs
		if vips == nil {
			return false
		}
		_, isBackup := vrrp.BackupOf(vips(), s.key().Addr.Addr())
		return isBackup
	}
	return override.SharedRuns{Commands: s.commands, Group: l.group, IsBackup: isBackup}
}
