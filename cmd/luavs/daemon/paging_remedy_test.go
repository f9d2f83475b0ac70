package daemon

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// A twoAlarms is a site on which one machine fails in two virtual servers, and a remedy has one case for both.
type twoAlarms struct {
	remedyFields string
	secondPort   int

	// falls has, for each director, after how many checks the machine is down in each virtual server.
	falls [2][2]int
}

func (a twoAlarms) policy(director int) string {
	const format = `
local function site(port, server_port, fall)
  local alive = check.lua { every = "2s", fall = fall, per_director = true, function(rs)
    return rs.ip ~= "192.168.0.1" or not broken()
  end }
  virtual_server("10.0.0.1:" .. port) {
    check = alive, real_server("192.168.0.1:" .. server_port), real_server("192.168.0.2:" .. server_port),
  }
end
site(80, 80, %d)
site(81, %d, %d)
on("down", remedy { name = "restart", %s, max = 1, backoff = "20s", function() end })`
	falls := a.falls[director]
	return sharingPair + pairPrelude + fmt.Sprintf(format, falls[0], a.secondPort, falls[1], a.remedyFields)
}

func TestAPairReportsOnceThatARemedyHasGivenUpOnSeveralAlarms(t *testing.T) {
	servertest.Slow(t)
	inOppositeOrder := [2][2]int{{4, 1}, {1, 4}}
	afterGivingUp := [2][2]int{{30, 1}, {30, 1}}
	for name, site := range map[string]twoAlarms{
		"a machine":            {`per = "machine", once = true`, 81, inOppositeOrder},
		"a server":             {`per = "server", once = true`, 80, inOppositeOrder},
		"on each director":     {`per = "machine", once = false`, 81, inOppositeOrder},
		"a later failure":      {`per = "machine", once = true`, 81, afterGivingUp},
		"a later one, on each": {`per = "machine", once = false`, 81, afterGivingUp},
	} {
		for _, steps := range []string{"yield:1", "stop:1 start:1", "reload:1 reload:2", "crash:1"} {
			t.Run(name+"/"+steps, func(t *testing.T) {
				servertest.Sampled(t)
				withPagingSite(t, sharingPair, func(s *pagingSite) {
					expectStory := func(want string) {
						if got := s.alertStories()[problem.RemedyGaveUp]; !slices.Equal(got, []string{want}) {
							s.Errorf("got the alerts %q, want only %q", got, want)
						}
					}
					for i, d := range s.directors {
						d.edit(site.policy(i))
					}
					advance(30 * time.Second)

					s.breakWork(true)
					advance(100 * time.Second)
					s.play(steps)
					advance(150 * time.Second)
					expectStory("problem")

					s.breakWork(false)
					advance(100 * time.Second)
					expectStory("problem resolved")
				})
			})
		}
	}
}
