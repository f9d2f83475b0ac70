package daemon

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

func (d *pagingDirector) runNightly() error {
	_, err := d.admin.RunJob(d.site.Context(), request.Job{Name: "nightly"})
	return err
}

func (d *pagingDirector) hints() string {
	all, err := d.admin.Stream(d.site.Context())
	must(d.site.T, err)
	var hints []string
	for _, p := range all.Policies {
		hints = append(hints, p.Hints...)
	}
	return strings.Join(hints, "\n")
}

// slowJob is due each minute from nightlyDue on, four times, and takes two and a half minutes.
const slowJob = `cron("4-7 0 * * *", { name = "nightly", timezone = "UTC", once = true }, function() log.info("ran") sleep "150s" end)`

func TestARunOnTheFormerMasterHoldsUpTheJobForAsLongAsItIsHeard(t *testing.T) {
	servertest.Slow(t)
	for name, tt := range map[string]struct{ steps, ran string }{
		"during the run":                 {"10s yield:1 170s", "lb1"},
		"after the run":                  {"10s yield:1 190s", "lb1 lb2"},
		"the former master is unplugged": {"50s unplug:1 80s", "lb1 lb2"},
		"the former master has crashed":  {"50s crash:1 55s start:1 80s", "lb1 lb2"},
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				s.editAll(sharingPair + slowJob)

				s.play(tt.steps)

				if got := s.whoLogged("ran"); got != tt.ran {
					s.Errorf("it ran on %q, want %q", got, tt.ran)
				}
			})
		})
	}
}

func TestTheNewMasterSaysWhoseRunHoldsUpTheJob(t *testing.T) {
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		lb2 := s.directors[1]
		s.editAll(sharingPair + slowJob)

		s.play("10s yield:1 90s")

		const want = "lb1 is still running it"
		if got := lb2.onlyJob().Standby; got != want {
			s.Errorf("lb2 stands by because %q, want %q", got, want)
		}
		if err := lb2.runNightly(); err == nil || !strings.Contains(err.Error(), "is still running on lb1") {
			s.Errorf("got the error %v for a manual run, want one that names lb1", err)
		}
		s.play("155s")
		if got := lb2.onlyJob().Standby; got != "" {
			s.Errorf("after the run, lb2 stands by because %q", got)
		}
	})
}

func TestOnlyASuccessOnTheOtherDirectorEndsAFailure(t *testing.T) {
	servertest.Slow(t)
	for name, tt := range map[string]struct {
		onLB2           string
		isManual, stays bool
	}{
		"a scheduled success": {onLB2: ""},
		"a manual success":    {onLB2: "", isManual: true},
		"a scheduled failure": {onLB2: `error "disk full"`, stays: true},
		"a manual failure":    {onLB2: `error "disk full"`, isManual: true, stays: true},
		"an unfinished run":   {onLB2: `sleep "1h"`, stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				lb1, lb2 := s.directors[0], s.directors[1]
				lb1.edit(sharingPair + fmt.Sprintf(nightlyJob, "", `error "disk full"`))
				lb2.edit(sharingPair + fmt.Sprintf(nightlyJob, "", tt.onLB2))
				must(s.T, lb1.runNightly())
				s.play("-2m yield:1 -1m")
				if !lb1.hasJobProblem() {
					s.Fatal("lb1 has forgotten its failure before the next run")
				}

				if tt.isManual {
					must(s.T, lb2.runNightly())
					s.play("-40s")
				} else {
					s.play("20s")
				}

				if got := lb1.hasJobProblem(); got != tt.stays {
					s.Errorf("lb1 shows its failure: got %v, want %v", got, tt.stays)
				}
			})
		})
	}
}

// drainingJobs declares job(NAME, MINUTES, WORK), which drains a server, leaves it out, and then calls WORK.
const drainingJobs = `
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" { name = "extra" } }
local function drain() web:find("extra"):drain { wait = true } log.info("drained") end
local function job(name, minutes, work)
  cron(minutes .. " 0 * * *", { name = name, timezone = "UTC", once = true }, function() drain() if work then work() end end)
end
local function long() sleep "1h" end
`

func TestANewMasterRepeatsOnlyTheFinishedDrainOfTheSameJob(t *testing.T) {
	servertest.Slow(t)
	for name, tt := range map[string]struct{ jobs, steps, drained string }{
		"the same job":      {`job("a", "4,5")`, "30s yield:1", "lb1 lb2"},
		"and back again":    {`job("a", "4-6")`, "30s yield:1 40s resume:1 90s yield:2", "lb1 lb2 lb1"},
		"after a crash":     {`job("a", "4,5")`, "30s crash:1", "lb1 lb2"},
		"another job":       {`job("a", "4") job("b", "5")`, "30s yield:1", "lb1"},
		"unplugged at work": {`job("a", "4,5", long)`, "30s unplug:1", "lb1"},
		"a task is at work": {`job("a", "4,5", function() spawn(long) end)`, "30s yield:1", "lb1"},
		"a timer is due":    {`job("a", "4,5", function() after("1h", long) end)`, "30s yield:1", "lb1"},
		"a task has drained": {
			`cron("4,5 0 * * *", { timezone = "UTC", once = true }, function() wait(spawn(drain)) end)`,
			"30s yield:1", "lb1 lb2",
		},
		"another job is at work since": {`job("a", "4,6") job("b", "5", long)`, "90s yield:1", "lb1 lb1"},
		"a job without once is at work since": {
			`job("a", "4,6") cron("5 0 * * *", { timezone = "UTC", once = false }, function() drain() long() end)`,
			"90s yield:1", "lb1 lb1",
		},
		"the new master is at work": {
			`job("a", "4,5", function() if os.time() % 3600 >= 300 then long() end end) job("b", "6")`,
			"30s yield:1 40s resume:1 90s yield:2", "lb1 lb2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				s.editAll(sharingPair + drainingJobs + tt.jobs)

				s.play(tt.steps + " 150s")

				if got := s.whoLogged("drained"); got != tt.drained {
					s.Errorf("the work began on %q, want %q", got, tt.drained)
				}
			})
		})
	}
}

func TestAJobThatRunsOnABackupGetsAHint(t *testing.T) {
	servertest.Slow(t)
	for site, wantsHint := range map[string]bool{pairVRRP + etcdShare: true, sharingPair: false} {
		withPagingSite(t, site, func(s *pagingSite) {
			lb1, lb2 := s.directors[0], s.directors[1]
			// The first director that has the job leads it.
			lb1.edit(site + fmt.Sprintf(nightlyJob, "", ""))
			s.play("-2m")
			lb2.edit(site + fmt.Sprintf(nightlyJob, "", ""))
			s.play("-1m")
			quiet := lb1.hints()

			s.play("yield:1 -30s")

			quiet += lb2.hints()
			if got := lb1.hints(); strings.Contains(got, "nightly") != wantsHint || strings.Contains(quiet, "nightly") {
				s.Errorf("the backup has the hints %q and the masters %q; want one for the backup: %v", got, quiet, wantsHint)
			}
		})
	}
}

// The kernel of a stopped director keeps forwarding. In a cluster it has clients, whereas the backup of a pair has none.
func TestARollWaitsForADirectorThatHasJustLeftACluster(t *testing.T) {
	servertest.Slow(t)
	const rollingJob = `
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
cron("4 0 * * *", { timezone = "UTC" }, roll { service = web, unchecked = true, function() log.info("updated") end })`
	for site, whileAway := range map[string]string{etcdShare: "", sharingPair: "lb1 lb1"} {
		withPagingSite(t, site, func(s *pagingSite) {
			s.editAll(site + rollingJob)

			s.play("-30s stop:2 3m")
			if got := s.whoLogged("updated"); got != whileAway {
				s.Errorf("got updates on %q while lb2 was away, want %q", got, whileAway)
			}

			s.play("start:2 6m")
			if got := s.whoLogged("updated"); got != "lb1 lb1" {
				s.Errorf("got updates on %q in the end, want two on lb1", got)
			}
		})
	}
}

// Up to 0.16.0, such a roll went on at once, so the wait must not make it fail.
func TestARollWithShortLimitsOutlastsTheWaitForADirectorThatHasLeft(t *testing.T) {
	servertest.Slow(t)
	const rollingJob = `
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
cron("4 0 * * *", { timezone = "UTC" }, roll {
  service = web, unchecked = true, deadline = "30s", timeout = "1m", function() log.info("updated") end })`
	for _, end := range []string{"12m", "start:2 9m"} {
		withPagingSite(t, etcdShare, func(s *pagingSite) {
			s.editAll(etcdShare + rollingJob)

			s.play("-30s stop:2 8m")
			if got := s.whoLogged("updated"); got != "" {
				s.Errorf("got updates on %q while lb2 may forward, want none", got)
			}

			s.play(end)
			if got := s.whoLogged("updated"); got != "lb1 lb1" {
				s.Errorf("got updates on %q after %q, want two on lb1", got, end)
			}
		})
	}
}
