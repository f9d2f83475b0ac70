package notify

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/vrrp"
)

// These are the roles that the director of a rig can have in a VRRP pair.
var (
	asMaster         = vrrp.Status{ID: 1, State: vrrp.Master}
	asBackup         = vrrp.Status{ID: 1, State: vrrp.Backup, Master: netip.MustParseAddr("10.0.0.9")}
	withoutAnyMaster = vrrp.Status{ID: 1, State: vrrp.Backup}
)

func (r *rig) become(role vrrp.Status) {
	r.bench.Host.VIPs = func() []vrrp.Status { return []vrrp.Status{role} }
}

func TestWhichDirectorOfAPairReports(t *testing.T) {
	const down = " web1 in shop down: refused"
	const up = " Resolved: web1 in shop up again"
	openAs := func(role vrrp.Status, p model.Problem) func(*rig) {
		return func(r *rig) {
			r.become(role)
			r.open(p)
		}
	}
	onLoopback := serverDown("shop", 1)
	onLoopback.Addr = "127.0.0.1:80"

	// failOver lets a server recover after two minutes, and makes the backup the master at the given time.
	failOver := func(at time.Duration) func(*rig) {
		return func(r *rig) {
			r.become(asBackup)
			r.open(serverDown("shop", 1))
			r.runUntil(2 * time.Minute)
			r.open()
			r.runUntil(at)
			r.become(asMaster)
		}
	}

	runScenarios(t, []scenario{
		{rule: "the master reports servers", script: openAs(asMaster, serverDown("shop", 1)),
			want: []string{"10s" + down}},
		{rule: "the backup does not", script: openAs(asBackup, serverDown("shop", 1))},
		{
			rule:   "unless it hears no master",
			script: openAs(withoutAnyMaster, serverDown("shop", 1)),
			want:   []string{"10s" + down},
		},
		{rule: "or the server is on its loopback interface", script: openAs(asBackup, onLoopback),
			want: []string{"10s" + down}},
		{
			rule:   "or the problem is a drain that is not replicated",
			script: openAs(asBackup, renamed(serverDown("shop", 1), model.ProblemRollStopped)),
			want:   []string{"10s web1 in shop out of rotation: refused"},
		},
		{
			rule:   "the backup reports its own problems",
			script: openAs(asBackup, renamed(serverDown("shop", 1), model.ProblemServerDegraded)),
			want:   []string{"10s web1 in shop degraded: refused"},
		},
		{
			rule: "a new master reports the open problems again",
			script: func(r *rig) {
				r.become(asBackup)
				r.open(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.become(asMaster)
			},
			want: []string{"1m10s" + down},
		},
		{
			rule:   "a new master resolves what the old one may not have had time for",
			script: failOver(4 * time.Minute),
			want:   []string{"4m10s" + up},
		},
		{rule: "but nothing that ended earlier", script: failOver(4*time.Minute + 5*time.Second)},
		{
			rule: "a former master resolves what it has reported",
			script: func(r *rig) {
				r.become(asMaster)
				r.open(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.become(asBackup)
				r.open(serverDown("shop", 1))
				r.runUntil(2 * time.Minute)
				r.open()
			},
			want: []string{"10s" + down, "2m10s" + up},
		},
	})
}

func TestOnlyTheAlertsOfAPairNameNoDirector(t *testing.T) {
	r := newRig(t)
	r.load("")

	for want, from := range map[string]origin{"lb1": r.notifier.serversOrigin(), "": r.notifier.pairOrigin()} {
		if got := from.alertFor(serverDown("shop", 1)).Director; got != want {
			t.Errorf("got the director %q, want %q", got, want)
		}
	}
}
