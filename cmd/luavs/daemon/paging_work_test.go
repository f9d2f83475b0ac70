package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// These tests follow the warnings about jobs and handlers through whole daemons.

// workSite sends every warning. Its function work fails while the director lacks its servers.
const workSite = `
local web = virtual_server "10.0.0.1:80" { name = "web",
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" } }
notify.webhook { url = "http://pager/", batch = 1, pause = 0 }
local function work() assert(must(http.get "http://server/").body == "true", "it has failed") end
`

// expectAlerts compares the kinds of all messages so far about one kind of problem, which must have one key.
func (s *pagingSite) expectAlerts(name problem.Name, want string) {
	s.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var kinds, keys []string
	for _, m := range s.pages {
		if m.Alerts[0].Name == name {
			kinds, keys = append(kinds, m.Kind), append(keys, m.Key)
		}
	}
	if strings.Join(kinds, " ") != want || len(slices.Compact(keys)) > 1 {
		s.Fatalf("got %q with the keys %q for %s, want %q with one key", kinds, keys, name, want)
	}
}

func (s *pagingSite) breakWork(isBroken bool) {
	for _, d := range s.directors {
		d.lacksServers.Store(isBroken)
	}
}

func (d *pagingDirector) order(o request.Command) {
	d.site.Helper()
	_, err := d.admin.Command(d.site.Context(), o.From(""))
	must(d.site.T, err)
}

func (d *pagingDirector) dismiss() {
	d.site.Helper()
	_, err := d.admin.DismissWarnings(d.site.Context(), "")
	must(d.site.T, err)
}

func TestAJobWithOnceStaysOneAlertUntilItSucceedsAnywhere(t *testing.T) {
	servertest.Slow(t)
	// The job is first due at 0s, and runs for longer than a problem takes to be resolved.
	const job = `cron("4-59/4 * * * *", { name = "nightly", timezone = "UTC", once = true }, function() sleep "70s"; work() end)`
	for name, steps := range map[string]string{
		"a yield":                   "2m yield:1",
		"a yield and its return":    "2m yield:1 3m resume:1 330s yield:2",
		"a restart":                 "2m stop:1 130s start:1",
		"a power loss":              "2m crash:1",
		"a power loss and a return": "2m crash:1 6m start:1 390s yield:2",
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				s.editAll(sharingPair + workSite + job)
				s.breakWork(true)
				s.play(steps + " 11m")
				s.expectAlerts(problem.JobFailed, "problem")

				s.breakWork(false)
				s.play("15m")
				s.expectAlerts(problem.JobFailed, "problem resolved")
			})
		})
	}
}

func TestASuccessOnTheSurvivorEndsTheFailureOfADeadDirector(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.editAll(sharingPair + workSite + `cron("4,8 0 * * *", { timezone = "UTC", once = true }, work)`)
		s.directors[0].lacksServers.Store(true)

		s.play("1m crash:1 230s")
		s.expectAlerts(problem.JobFailed, "problem")
		s.play("5m")
		s.expectAlerts(problem.JobFailed, "problem resolved")
	})
}

func TestTheSurvivorReportsAServerThatAnUnfinishedJobHasLeftOut(t *testing.T) {
	servertest.Slow(t)
	const (
		backup   = `rs:drain "backup"; sleep "3m"; rs:resume()`
		failing  = `rs:drain "backup"; error "disk full"`
		retiring = `rs:drain "retired"`

		migration = `web:close "migration"; sleep "3m"; web:reopen()`
		closing   = `web:close "night"`
	)
	resume := func(d *pagingDirector) { d.order(request.Command{Do: request.DoResume, Server: "web2"}) }
	reopen := func(d *pagingDirector) { d.order(request.Command{Do: request.DoReopen, Service: "web"}) }
	dismiss := (*pagingDirector).dismiss
	for _, tt := range []struct {
		name, share, job, steps string

		// end is what an operator does on the survivor. It is nil if no warning is wanted.
		end func(*pagingDirector)
	}{
		{"the master dies", sharingPair, backup, "10s crash:1", resume},
		{"the leader of a cluster dies", etcdShare, backup, "10s crash:1", resume},
		{"the survivor restarts", sharingPair, backup, "10s crash:1 2m stop:2 start:2", dismiss},
		{"the master dies and returns", sharingPair, backup, "10s crash:1 2m start:1", dismiss},
		{"the job fails, and then its director", sharingPair, failing, "1m crash:1", resume},
		{"the job has left it out on purpose", sharingPair, retiring, "10s crash:1", nil},
		{"the job goes on after a yield", sharingPair, backup, "10s yield:1", nil},
		{"the backup loses share during the job", sharingPair, backup, "10s unshare:2 4m reshare:2", nil},
		{"a follower loses etcd during the job", etcdShare, backup, "10s unshare:2 4m reshare:2", nil},
		{"the master dies during a closure", sharingPair, migration, "10s crash:1", reopen},
		{"the master dies during a closure and returns", sharingPair, migration, "10s crash:1 2m start:1", dismiss},
		{"the job has closed the site on purpose", sharingPair, closing, "10s crash:1", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			withPagingSite(t, tt.share, func(s *pagingSite) {
				s.editAll(tt.share + workSite +
					`cron("4 0 * * *", { timezone = "UTC", once = true }, function() local rs = web:find "web2" ` + tt.job + ` end)`)
				s.play(tt.steps + " 6m")
				if tt.end == nil {
					s.expectAlerts(problem.ServerLeftOut, "")
					return
				}
				s.expectAlerts(problem.ServerLeftOut, "problem")

				tt.end(s.directors[1])
				advance(3 * time.Minute)
				s.expectAlerts(problem.ServerLeftOut, "problem resolved")
			})
		})
	}
}

func TestARestartKeepsTheFailureOfAHandler(t *testing.T) {
	servertest.Slow(t)
	const policy = workSite + `on("drained", function() work() end)`
	drain := func(d *pagingDirector) {
		d.order(request.Command{Do: request.DoDrain, Server: "web1"})
		advance(5 * time.Second)
		d.order(request.Command{Do: request.DoResume, Server: "web1"})
	}
	for name, end := range map[string]func(*pagingDirector){
		"a success":   drain,
		"a dismissal": (*pagingDirector).dismiss,
		"an edit":     func(d *pagingDirector) { d.write(workSite + `on("drained", function() end)`) },
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, "", func(s *pagingSite) {
				lb1 := s.directors[0]
				lb1.edit(policy)
				s.breakWork(true)
				drain(lb1)
				s.play("0s reload:1 10s stop:1 start:1 2m crash:1 start:1 4m")
				s.expectAlerts(problem.FunctionFailed, "problem")

				s.breakWork(false)
				end(lb1)
				s.play("5m stop:1 start:1 8m")
				s.expectAlerts(problem.FunctionFailed, "problem resolved")
			})
		})
	}
}

// No run could end that problem before the next stop.
func TestAFailedStopHandlerIsNoProblemOfTheNextProcess(t *testing.T) {
	withPagingSite(t, "", func(s *pagingSite) {
		s.directors[0].edit(workSite + `on("stop", function() error "too late" end)`)

		s.play("0s stop:1 start:1 1m")

		s.expectAlerts(problem.FunctionFailed, "")
	})
}

func TestAStartThatRunsTheCodeOfAFailedReloadHandlerEndsItsFailure(t *testing.T) {
	for name, handlers := range map[string]string{
		"one handler":  `on({ "start", "reload" }, work)`,
		"two handlers": `on("start", work) on("reload", work)`,
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, "", func(s *pagingSite) {
				s.breakWork(true)
				s.directors[0].edit(workSite + handlers)
				s.play("0s")
				s.expectAlerts(problem.FunctionFailed, "problem")

				s.breakWork(false)
				s.play("stop:1 start:1 3m")
				s.expectAlerts(problem.FunctionFailed, "problem resolved")
			})
		})
	}
}
