package notify

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
)

func TestWhichDirectorOfAPairReportsAProblem(t *testing.T) {
	down := serverDown("shop", 1)
	onLoopback := serverDown("shop", 1)
	onLoopback.Addr = "127.0.0.1:80"
	asBackupOfOtherVIP := asBackup
	asBackupOfOtherVIP.Addresses = []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.99/24")}}

	tests := []struct {
		rule    string
		role    vrrp.Status
		problem problem.Problem

		isReported bool

		// wantDirector is the director in the alert. It is empty if the alert belongs to the pair as a whole.
		wantDirector string
	}{
		{
			rule:       "the master reports a server for the pair",
			role:       asMaster,
			problem:    down,
			isReported: true,
		},
		{
			rule:    "the backup leaves a server to the master",
			role:    asBackup,
			problem: down,
		},
		{
			rule:       "a backup that hears no master reports a server for the pair",
			role:       withoutAnyMaster,
			problem:    down,
			isReported: true,
		},
		{
			rule:         "the backup reports a server on its own loopback interface",
			role:         asBackup,
			problem:      onLoopback,
			isReported:   true,
			wantDirector: "lb1",
		},
		{
			rule:         "the backup reports a virtual server whose address is not the VIP",
			role:         asBackupOfOtherVIP,
			problem:      down,
			isReported:   true,
			wantDirector: "lb1",
		},
		{
			rule:         "the backup reports a drain that is not replicated",
			role:         asBackup,
			problem:      serverProblem(problem.RollStopped, "shop", 1),
			isReported:   true,
			wantDirector: "lb1",
		},
		{
			rule:         "the backup reports what each director measures for itself",
			role:         asBackup,
			problem:      serverProblem(problem.ServerDegraded, "shop", 1),
			isReported:   true,
			wantDirector: "lb1",
		},
		{
			rule:         "the backup reports its own failed job",
			role:         asBackup,
			problem:      jobFailed(),
			isReported:   true,
			wantDirector: "lb1",
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			withNotifier(t, "", func(t *testing.T, r *rig) {
				r.become(tt.role)

				r.setOpen(tt.problem)
				r.runUntil(10 * time.Minute)

				if !tt.isReported {
					r.wantTranscript()
					return
				}
				r.wantTranscript("10s " + tt.problem.Text())
				if got := r.mustHaveAccepted(1)[0].Alerts[0].Director; got != tt.wantDirector {
					t.Errorf("got an alert of the director %q, want %q", got, tt.wantDirector)
				}
			})
		})
	}
}

func TestWhatIsSentAfterAFailover(t *testing.T) {
	const (
		web1Down = "web1 in shop down: refused"
		web1Up   = "Resolved: web1 in shop up again"
	)

	// takeOverAt lets a backup see an outage that ends after two minutes, and makes it the master at the given time.
	takeOverAt := func(elapsed time.Duration) func(*rig) {
		return func(r *rig) {
			r.become(asBackup)
			r.setOpen(serverDown("shop", 1))
			r.runUntil(2 * time.Minute)
			r.endProblems()
			r.runUntil(elapsed)
			r.become(asMaster)
		}
	}

	runScenarios(t, []scenario{
		{
			rule: "a new master reports the open problems again",
			script: func(r *rig) {
				r.become(asBackup)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.become(asMaster)
			},
			want: []string{"1m10s " + web1Down},
		},
		{
			// The former master may have waited for two minutes: six gather periods and the pause.
			rule:   "a new master resolves what the former one may not have had time for",
			script: takeOverAt(4*time.Minute + 2500*time.Millisecond),
			want:   []string{"4m12.5s " + web1Up},
		},
		{
			rule:   "a new master does not resolve what has ended earlier",
			script: takeOverAt(4*time.Minute + 5*time.Second),
		},
		{
			rule: "a former master resolves what it has reported, even after a reload",
			script: func(r *rig) {
				r.become(asMaster)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.become(asBackup)
				r.reload()
				r.runUntil(2 * time.Minute)
				r.endProblems()
			},
			want: []string{"10s " + web1Down, "2m10s " + web1Up},
		},
	})
}

// Before 0.5.0, each director of a pair reported an outage as a lone director does.
func TestAnAlertThatIsOpenAcrossTheUpgradeOfAPairKeepsItsKey(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)

		r.become(asBackup)
		r.reload()
		r.runUntil(2 * time.Minute)
		r.endProblems()
		r.runUntil(3 * time.Minute)

		messages := r.mustHaveAccepted(2)
		want := messages[0].Alerts[0].resolvedAs("web1 in shop up again")
		if got := messages[1].Alerts[0]; got != want {
			t.Errorf("got the resolution %+v, want %+v", got, want)
		}
	})
}
