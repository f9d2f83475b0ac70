package daemon

import (
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// checkedSite has a server that a director reaches unless it has lost its back link.
const checkedSite = `
virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80",
  check = check.lua { every = "500ms", function() return must(http.get "http://server/").body == "true" end } }
notify.webhook { url = "http://pager/", min_severity = "critical", batch = 1 }
`

// The checks recover before share does. For a moment the former master is then eligible, still lists its outage, and
// knows of no master that runs the notifier. The phase decides whether its notifier runs in that moment.
func TestARelievedDirectorDoesNotPageWhileShareReconnects(t *testing.T) {
	servertest.Slow(t)
	for phase := time.Duration(0); phase < 2500*time.Millisecond; phase += 500 * time.Millisecond {
		t.Run(phase.String(), func(t *testing.T) {
			withPagingSite(t, sharingPair, func(s *pagingSite) {
				lb1 := s.directors[0]
				s.editAll(sharingPair + checkedSite)
				advance(30 * time.Second)
				lb1.lacksServers.Store(true)
				s.peers.Cut(lb1.ip, true)
				advance(45 * time.Second)
				lb1.reload()
				advance(45*time.Second + phase)

				lb1.lacksServers.Store(false)
				advance(10 * time.Second)
				s.peers.Cut(lb1.ip, false)
				advance(time.Minute)

				s.expectPages("")
			})
		})
	}
}
