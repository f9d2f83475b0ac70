package jobs

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

func TestAJobWithOnceGetsAHintWhileItRunsOnTheBackupOfItsOwnVRRP(t *testing.T) {
	own := func(vip vrrp.Status) vrrp.Status {
		vip.Policy = "site.lua"
		return vip
	}
	for name, test := range map[string]struct {
		vips                  []vrrp.Status
		isInCharge, wantsHint bool
	}{
		"etcd elects the backup":         {[]vrrp.Status{own(backup)}, true, true},
		"another file's vrrp elects it":  {[]vrrp.Status{master, own(backup)}, true, true},
		"the backup stands by":           {[]vrrp.Status{own(backup)}, false, false},
		"the master":                     {[]vrrp.Status{backup, own(master)}, true, false},
		"the master of one of its vrrps": {[]vrrp.Status{own(backup), own(master)}, true, false},
		"an election":                    {[]vrrp.Status{own(listening)}, true, false},
		"its file has no vrrp":           {[]vrrp.Status{backup}, true, false},
	} {
		withLoop(t, func(l *fakeLoop) {
			l.setVIPs(test.vips...)
			job := reportEvery(time.Hour)
			job.Tracking.Once = &model.JobOnce{Leadership: func() model.Leadership { return model.Leadership{IsHere: test.isInCharge} }}
			l.Start(job)

			got := strings.Join(l.Hints(time.Now()), "\n")

			if strings.Contains(got, "job report") != test.wantsHint {
				l.t.Errorf("%s: got the hints %q, want one: %v", name, got, test.wantsHint)
			}
		})
	}
}
