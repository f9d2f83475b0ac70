package daemon

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// storedChoicePolicy logs each call of its policy functions.
const storedChoicePolicy = `
local function follow(address, choose)
  return virtual_server(address) { real_server "192.168.0.1:80",
    policy = function(vs) choose(vs); return vs:up() end }
end
db = follow("10.0.0.1:1", function() log.info("db_" .. store.get("primary", "old")) end)
lister = follow("10.0.0.1:2", function() log.info("listed_" .. #store.keys "replica/") end)
plain = follow("10.0.0.1:3", function() log.info "plain" end)
counter = follow("10.0.0.1:4", function(vs)
  if not store.get "counts" then return end
  store.set("calls", store.get("calls", 0) + 1)
  log.info "counted"
end)
local is_armed = false
ramp = follow("10.0.0.1:5", function()
  if not store.get "ramps" then return end
  store.set("step", store.get("step", 0) + 1)
  log.info "ramped"
  if not is_armed then after("2s", function() ramp:decide() end) end
  is_armed = true
end)
`

// eval runs code on a director, and gives the others time to follow.
func (d *pagingDirector) eval(code string) {
	d.site.Helper()
	result, err := d.admin.Eval(d.site.Context(), request.Eval{Code: code}, func(string) {})
	must(d.site.T, err)
	if result.Error != "" {
		d.site.Fatalf("%s: %s", code, result.Error)
	}
	advance(5 * time.Second)
}

func TestDecideReachesTheOtherDirector(t *testing.T) {
	servertest.Slow(t)
	const choose = `store.set("primary", "new"); `
	tests := []struct {
		name    string
		steps   []string // code for lb1, or after "lb2 " for lb2
		message string
		want    string
	}{
		{"a stored choice", []string{choose + `db:decide()`}, "db_new", "lb1 lb2"},
		{"a choice of the backup", []string{"lb2 " + choose + `db:decide()`}, "db_new", "lb2 lb1"},
		{"a new key", []string{`store.set("replica/a", 1); lister:decide()`}, "listed_1", "lb1 lb2"},
		{"a deletion", []string{choose + `db:decide()`, `store.delete "primary"; db:decide()`}, "db_old", "lb1 lb2"},
		{"a write alone", []string{choose}, "db_new", ""},
		{"a decision that reads no store", []string{choose + `plain:decide()`}, "db_new", ""},
		{"a function that reads no store", []string{choose + `db:decide()`}, "plain", ""},
		{"a repeated decision", []string{choose + `db:decide()`, `db:decide()`}, "db_new", "lb1 lb2 lb1"},
		{"a decision for another virtual server", []string{choose + `store.set("replica/a", 1); lister:decide()`}, "db_new", ""},
		{
			"a key that the other director has added",
			[]string{`lister:decide()`, `lb2 store.set("replica/a", 1); lister:decide()`, `store.delete "replica/a"; lister:decide()`},
			"listed_0", "lb1 lb1 lb2",
		},
		{"a timer of a function that writes", []string{`store.set("ramps", true); ramp:decide()`}, "ramped", "lb1 lb2 lb1 lb2"},
		{"a function that writes", []string{`store.set("counts", true); counter:decide()`}, "counted", "lb1 lb2"},
	}
	for kind, site := range map[string]string{"pair": pairVRRP + pairShare, "cluster": etcdShare} {
		for _, tt := range tests {
			t.Run(kind+"/"+tt.name, func(t *testing.T) {
				withPagingSite(t, site, func(s *pagingSite) {
					s.editAll(site + storedChoicePolicy)
					advance(5 * time.Second)
					before := s.whoLogged(tt.message)

					for _, step := range tt.steps {
						if code, isOnLB2 := strings.CutPrefix(step, "lb2 "); isOnLB2 {
							s.directors[1].eval(code)
						} else {
							s.directors[0].eval(code)
						}
					}

					got := strings.TrimSpace(strings.TrimPrefix(s.whoLogged(tt.message), before))
					if got != tt.want {
						s.Errorf("%s was logged on %q, want %q", tt.message, got, tt.want)
					}
				})
			})
		}
	}
}

func TestANewMasterFollowsOnlyASharedStore(t *testing.T) {
	for site, want := range map[string]string{pairVRRP + pairShare: "lb2", pairVRRP: ""} {
		withPagingSite(t, site, func(s *pagingSite) {
			s.editAll(site + storedChoicePolicy)
			advance(5 * time.Second)
			for _, d := range s.directors {
				d.eval(`store.set("primary", "new")`)
			}

			s.play("yield:1 0s")

			if got := s.whoLogged("db_new"); got != want {
				s.Errorf("the choice was followed on %q, want %q", got, want)
			}
		})
	}
}

func TestADirectorFollowsADecisionThatItMissed(t *testing.T) {
	withPagingSite(t, pairVRRP+pairShare, func(s *pagingSite) {
		s.editAll(pairVRRP + pairShare + storedChoicePolicy)
		s.play("-1m unshare:2")

		s.directors[0].eval(`store.set("primary", "new"); db:decide()`)
		s.play("0s reshare:2 20s")

		if got := s.whoLogged("db_new"); got != "lb1 lb2" {
			s.Errorf("the choice was followed on %q, want lb1 and lb2", got)
		}
	})
}

// The value that lb1 decides on is the same both times, but lb2 has followed another in between.
func TestDecideReachesTheOtherDirectorAfterAChoiceWasRestored(t *testing.T) {
	withPagingSite(t, pairVRRP+pairShare, func(s *pagingSite) {
		lb1, lb2 := s.directors[0], s.directors[1]
		s.editAll(pairVRRP + pairShare + storedChoicePolicy)
		lb1.eval(`store.set("primary", "new"); db:decide()`)
		lb2.eval(`store.set("primary", "third")`)
		s.play("yield:1 0s")

		lb1.eval(`store.set("primary", "new"); db:decide()`)

		if got := s.whoLogged("db_new"); got != "lb1 lb2 lb1 lb2" {
			s.Errorf("the choice was followed on %q, want it twice on each", got)
		}
	})
}

// A health check may call vs:decide(), and must not time out because of etcd.
func TestDecideDoesNotWaitForASlowEtcd(t *testing.T) {
	withPagingSite(t, etcdShare, func(s *pagingSite) {
		s.editAll(etcdShare + storedChoicePolicy)
		advance(5 * time.Second)
		s.etcd.Cut("lb1", true)
		time.AfterFunc(time.Second, func() { s.etcd.Cut("lb1", false) })

		s.directors[0].eval(`local began = time.now(); store.set("primary", "new"); db:decide()
			assert(time.now() - began < 0.5, "decide has waited")`)

		if got := s.whoLogged("db_new"); got != "lb1 lb2" {
			s.Errorf("the choice was followed on %q, want lb1 and lb2", got)
		}
	})
}

// The values need several batches, but fewer than etcd gets in the two seconds for which an announcement waits.
func TestAReloadDoesNotLetADecisionOvertakeItsValues(t *testing.T) {
	withPagingSite(t, etcdShare, func(s *pagingSite) {
		s.editAll(etcdShare + storedChoicePolicy)
		advance(5 * time.Second)
		lb1 := s.directors[0]

		const code = `for i = 1, 600 do store.set("replica/" .. i, true) end; lister:decide()`
		_, err := lb1.admin.Eval(s.Context(), request.Eval{Code: code}, func(string) {})
		must(t, err)
		lb1.reload()
		advance(5 * time.Second)

		if got := s.whoLogged("listed_600"); !strings.Contains(got, "lb2") {
			s.Errorf("all values were seen on %q, want lb2 too", got)
		}
	})
}
