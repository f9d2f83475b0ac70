package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/internal/testkit/servertest"
)

// addNamesakes restarts the directors with shop/policy.lua and blog/policy.lua, in which SITE becomes the directory.
func (s *pagingSite) addNamesakes(policy string) {
	var files []string
	root := s.TempDir()
	for _, site := range []string{"shop", "blog"} {
		file := filepath.Join(root, site, "policy.lua")
		must(s.T, os.Mkdir(filepath.Dir(file), 0o700))
		must(s.T, os.WriteFile(file, []byte(strings.ReplaceAll(policy, "SITE", site)), 0o600))
		files = append(files, file)
	}
	for _, d := range s.directors {
		d.stop()
	}
	for _, d := range s.directors {
		d.otherPolicies = files
		d.start()
		advance(20 * time.Second)
	}
}

func TestJobsInFilesOfOneNameHaveTheirOwnClaims(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.addNamesakes(`cron("4,5 0 * * *", { name = "backup", timezone = "UTC", once = true }, function()
			log.info("SITE")
			if "SITE" == "shop" then sleep "1h" end
		end)`)

		s.play("10s yield:1 90s")

		for site, want := range map[string]string{"shop": "lb1", "blog": "lb1 lb2"} {
			if got := s.whoLogged(site); got != want {
				s.Errorf("the job of the %s ran on %q, want %q", site, got, want)
			}
		}
	})
}

func TestAlertsInFilesOfOneNameHaveTheirOwnKeys(t *testing.T) {
	withPagingSite(t, "", func(s *pagingSite) {
		s.addNamesakes(`alert "slow" { function() return true end }`)

		all, err := s.directors[0].admin.Stream(s.Context())

		must(s.T, err)
		keys := map[problem.Key]bool{}
		for _, p := range assess.DirectorProblems(all.Status) {
			if p.Name == problem.AlertFiring {
				keys[p.Key()] = true
			}
		}
		if len(keys) != 2 {
			s.Errorf("got the problems %v, want two", keys)
		}
	})
}

func TestNotifiersInFilesOfOneNameSendTheirOwnNotes(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		// The same note comes from the shop before a failover, and from the blog after it.
		s.addNamesakes(`local chat = notify.call { services = {}, function() log.info("SITE") end }
			local second = "SITE" == "shop" and 0 or 30
			cron(second .. " 4 0 * * *", { timezone = "UTC", once = true }, function() chat "the backup is done" end)`)

		s.play("10s yield:1 3m")

		for _, site := range []string{"shop", "blog"} {
			if got := s.whoLogged(site); len(strings.Fields(got)) != 1 {
				s.Errorf("the note of the %s was sent by %q, want one director", site, got)
			}
		}
	})
}
