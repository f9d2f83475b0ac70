package vrrp

import (
	"syscall"
	"testing"
	"time"

	"luavs/ipvs"
)

func (l *lone) expectDaemons(want ...ipvs.Role) {
	l.t.Helper()
	all, err := l.kernel.Daemons()
	must(l.t, err)
	var roles []ipvs.Role
	for _, d := range all {
		expect(l.t, "interface of a sync daemon", d.Interface, "eth1")
		roles = append(roles, d.Role)
	}
	expect(l.t, "sync daemons", roles, want)
}

func TestSyncDaemonsUseTheRouterIDUnlessTheSpecHasASyncID(t *testing.T) {
	tests := []struct {
		spec Spec
		want int
	}{
		{Spec{ID: 7}, 7},
		{Spec{ID: 7, SyncID: 9, HasSyncID: true}, 9},
		{Spec{ID: 7, SyncID: 0, HasSyncID: true}, 0},
	}
	for _, tt := range tests {
		got := newSyncWish(tt.spec, links{}).daemon.SyncID
		if got != tt.want {
			t.Errorf("%+v: got the sync ID %d, want %d", tt.spec, got, tt.want)
		}
	}
}

func TestSyncDaemonsFollowTheSpecAndBackupOnly(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		spec := l.spec("web", 7)
		spec.Sync = "eth1"
		l.kernel.SetSysctl("backup_only", "1")
		l.Declare([]Spec{spec})
		expect(t, "uncertain before the first report", l.StatusOf("web").Uncertain, true)

		time.Sleep(time.Second)
		l.expectDaemons(ipvs.Master, ipvs.Backup)
		l.settle("web backup", "web master")
		l.expectDaemons(ipvs.Master)

		l.kernel.SetSysctl("backup_only", "0")
		l.settle()
		l.expectDaemons(ipvs.Master, ipvs.Backup)

		spec.Sync = "eht1"
		l.Declare([]Spec{spec})
		l.settle()
		l.expectDaemons(ipvs.Master, ipvs.Backup)
		expect(t, "problems with a misspelt interface", len(l.StatusOf("web").Problems), 1)

		l.Declare(nil)
		l.settle()
		l.expectDaemons()
	})
}

func TestSyncTurnsOnTheRefreshOnlyAtTheKernelsDefaults(t *testing.T) {
	for name, tt := range map[string]struct{ sync, sysctl, value, want string }{
		"the defaults":      {"eth1", "sync_threshold", "3 50", "0 0, 10"},
		"another threshold": {"eth1", "sync_threshold", "3 49", "3 49, 0"},
		"another period":    {"eth1", "sync_refresh_period", "60", "3 50, 60"},
		"without sync":      {"", "sync_threshold", "3 50", "3 50, 0"},
	} {
		withLoneDirector(t, func(t *testing.T, l *lone) {
			spec := l.spec("web", 7)
			spec.Sync = tt.sync
			must(t, l.kernel.SetSysctl(tt.sysctl, tt.value))

			l.Declare([]Spec{spec})
			l.settle("web backup", "web master")

			threshold, _ := l.kernel.Sysctl("sync_threshold")
			period, _ := l.kernel.Sysctl("sync_refresh_period")
			expect(t, name, threshold+", "+period, tt.want)
		})
	}
}

// A readOnlyKernel is that of a container, whose /proc/sys cannot be written.
type readOnlyKernel struct{ *ipvs.Memory }

func (readOnlyKernel) SetSysctl(string, string) error { return syscall.EROFS }

func TestSyncDaemonsRunAlthoughTheRefreshCannotBeTurnedOn(t *testing.T) {
	kernel := readOnlyKernel{ipvs.NewMemory()}
	s := newSyncer(simulated{kernel: kernel})
	s.wish = syncWish{daemon: ipvs.Daemon{Interface: "eth1", SyncID: 7}}

	s.reconcile()

	daemons, err := kernel.Daemons()
	must(t, err)
	expect(t, "sync daemons", len(daemons), 2)
	expect(t, "problem", s.problem(), "")
}

func TestWithBackupOnlyTheBackupDaemonRunsWhileNoHolderHasVIPs(t *testing.T) {
	kernel := ipvs.NewMemory()
	kernel.SetSysctl("backup_only", "1")
	s := newSyncer(simulated{kernel})
	s.wish = newSyncWish(Spec{Sync: "eth1"}, linksOf(upLink("eth1", 3)))
	s.owns = true
	for _, step := range []struct {
		name        string
		holds       bool
		wantDaemons int
	}{
		{"the first takeover", true, 1},
		{"the second takeover", true, 1},
		{"the first release", false, 1},
		{"the last release", false, 2},
	} {
		s.count(step.holds)

		running, err := kernel.Daemons()
		must(t, err)
		expect(t, "daemons after "+step.name, len(running), step.wantDaemons)
	}
}

func TestSyncDaemonsAreStoppedOnlyIfTheirInterfaceHasChanged(t *testing.T) {
	for _, tt := range []struct {
		name, runsOn string
		bound        binding
		wantDaemons  int
	}{
		{"an unchanged interface", "eth1", binding{index: 3}, 1},
		{"a recreated interface", "eth1", binding{index: 2}, 0},
		{"another interface", "eth0", binding{index: 2}, 1},
	} {
		kernel := ipvs.NewMemory()
		must(t, kernel.StartDaemon(ipvs.Daemon{Role: ipvs.Master, Interface: tt.runsOn}))
		s := syncer{wish: newSyncWish(Spec{Sync: "eth1"}, linksOf(upLink("eth1", 3))), bound: tt.bound}

		must(t, s.stopUnbound(kernel))

		running, err := kernel.Daemons()
		must(t, err)
		expect(t, "daemons on "+tt.name, len(running), tt.wantDaemons)
	}
}
