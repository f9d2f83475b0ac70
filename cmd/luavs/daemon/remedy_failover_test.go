package daemon

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// repairSite has a remedy whose runs take two minutes. It takes the periods in which each server fails, and further fields
// of the remedy. Its times are seconds after nightlyDue. The servers a and b are behind the VIP pair, and c is behind
// the VIP shop, if that is declared.
const repairSite = `
local function now() return os.time() - %d end
local outages = { %s }
local alive = check.lua { every = "2s", fall = 1, rise = 1, per_director = true, function(rs)
  for _, period in ipairs(outages[rs.name] or {}) do
    if now() >= period[1] and now() < (period[2] or math.huge) then return false, "crashed", "refused" end
  end
  return true
end }
virtual_server "10.0.0.1:80" { check = alive,
  real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b" }, real_server "192.168.0.3:80" }
virtual_server "10.0.0.9:80" { check = alive, real_server "192.168.0.4:80" { name = "c" }, real_server "192.168.0.5:80" }
notify.webhook { url = "http://pager/", batch = 1, pause = 0 }
on("down", remedy { name = "restart", grace = "10s", %s, function(ev)
  log.info(("repairs_%%s%%d_%%d"):format(ev.server.name, ev.attempt, now()))
  sleep "2m"
end })
`

func repairPolicy(outages, fields string) string {
	return fmt.Sprintf(repairSite, nightlyDue.Unix(), outages, fields)
}

// A repair is a run of the remedy of repairSite. An attempt such as "a1" is the server and the number.
type repair struct {
	director, attempt string
	seconds           int
}

// expectRepairs compares all runs so far. Each may begin a few seconds later than wanted, for its checks.
func (s *pagingSite) expectRepairs(want ...repair) {
	s.Helper()
	const leeway = 6
	var got []repair
	line := regexp.MustCompile(`msg=repairs_(\w+)_(\d+) director=(\w+)`)
	for _, match := range line.FindAllStringSubmatch(s.logged.String(), -1) {
		seconds, err := strconv.Atoi(match[2])
		must(s.T, err)
		got = append(got, repair{director: match[3], attempt: match[1], seconds: seconds})
	}
	if len(got) != len(want) {
		s.Fatalf("got the repairs %v, want %v", got, want)
	}
	for i, r := range got {
		delay := r.seconds - want[i].seconds
		if r.director != want[i].director || r.attempt != want[i].attempt || delay < 0 || delay > leeway {
			s.Fatalf("got the repairs %v, want %v", got, want)
		}
	}
}

func TestANewMasterWaitsForTheRepairsOfTheFormerOne(t *testing.T) {
	servertest.Slow(t)
	const (
		onlyA      = `a = { { 0 } }`
		both       = `a = { { 0 } }, b = { { 30 } }`
		secondVRRP = `vrrp "shop" { interface = "eth0", id = 52, addresses = "10.0.0.9", prefer = "10.0.0.3" } `
	)
	first := repair{"lb1", "a1", 0}
	for name, tt := range map[string]struct {
		site, outages, fields, steps string

		// next is the only run after the first, and says is a reason that lb2 gives for waiting.
		next repair
		says string
	}{
		"the backoff counts from the end": {
			outages: onlyA, fields: `backoff = "30s"`, steps: "10s yield:1 170s",
			next: repair{"lb2", "a2", 150}, says: "lb1 is still repairing it",
		},
		"a free slot is not for the same server": {
			outages: onlyA, fields: `backoff = "30s", at_once = 2`, steps: "10s yield:1 170s", next: repair{"lb2", "a2", 150},
		},
		"the new master restarts": {
			outages: onlyA, fields: `backoff = "60s"`, steps: "10s yield:1 130s stop:1 stop:2 start:2 200s",
			next: repair{"lb2", "a2", 180},
		},
		"the VIP returns": {
			outages: onlyA, fields: `backoff = "30s"`, steps: "10s yield:1 40s resume:1 70s yield:2 170s", next: repair{"lb1", "a2", 150},
		},
		"another server waits for at_once": {
			outages: both, fields: `backoff = "5m"`, steps: "10s yield:1 170s",
			next: repair{"lb2", "b1", 120}, says: "(at_once = 1); see luavs jobs on lb1",
		},
		"another server gets a free slot": {
			outages: both, fields: `backoff = "5m", at_once = 2`, steps: "10s yield:1 170s", next: repair{"lb2", "b1", 30},
		},
		"a run outlasts the failure": {
			outages: `a = { { 0, 20 } }, b = { { 30 } }`, fields: `settle = "5s"`, steps: "10s yield:1 170s", next: repair{"lb2", "b1", 120},
		},
		"a server does not settle during its run": {
			outages: `a = { { 0, 20 }, { 100 } }`, fields: `backoff = "30s", settle = "20s"`, steps: "10s yield:1 170s",
			next: repair{"lb2", "a2", 150},
		},
		"a server settles after its run": {
			outages: `a = { { 0, 20 }, { 160 } }`, fields: `backoff = "5m", settle = "20s"`, steps: "10s yield:1 180s",
			next: repair{"lb2", "a1", 160},
		},
		"a dead master adds no backoff": {
			outages: onlyA, fields: `backoff = "40s"`, steps: "60s crash:1 100s", next: repair{"lb2", "a2", 69},
		},
		"the master of another VIP has its own limit": {
			site: sharingPair + secondVRRP, outages: `a = { { 0, 20 } }, c = { { 60 } }`, fields: `settle = "5s"`,
			steps: "100s", next: repair{"lb2", "c1", 60},
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				s.editAll(cmp.Or(tt.site, sharingPair) + repairPolicy(tt.outages, tt.fields))

				s.play(tt.steps)

				s.expectRepairs(first, tt.next)
				if !strings.Contains(s.logged.String(), tt.says) {
					s.Errorf("the log does not say %q", tt.says)
				}
			})
		})
	}
}

func TestAnInterruptedRepairOnTheFormerMasterFreesItsSlot(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		policy := sharingPair + repairPolicy(`a = { { 0 } }, b = { { 30 } }`, `backoff = "5m"`) + `limits { reload_grace = 0 } `
		s.editAll(policy)
		s.play("10s yield:1 60s")

		s.directors[0].edit(policy + `log.info "edited"`)
		s.play("90s")

		s.expectRepairs(repair{"lb1", "a1", 0}, repair{"lb2", "b1", 60})
	})
}

func TestANewMasterGivesUpOnlyAfterTheLastRepairHasEnded(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.editAll(sharingPair + repairPolicy(`a = { { 0 } }`, `max = 1, backoff = "30s"`))

		s.play("10s yield:1 145s")
		s.expectAlerts(problem.RemedyGaveUp, "")

		s.play("200s")
		s.expectAlerts(problem.RemedyGaveUp, "problem")
	})
}

func TestAFormerMasterThatReturnsDoesNotUndoGivingUp(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.editAll(sharingPair + repairPolicy(`a = { { 0 } }`, `max = 1, backoff = "30s"`))

		s.play("10s unplug:1 70s plug:1 130s reload:2 5m")

		s.expectAlerts(problem.RemedyGaveUp, "problem")
		s.expectRepairs(repair{"lb1", "a1", 0})
	})
}
