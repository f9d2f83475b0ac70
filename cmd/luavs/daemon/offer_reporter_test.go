package daemon

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/status/summary"
	"luavs/internal/testkit/servertest"
)

const (
	// Daemons in one process have one key between them, so the first reports a lost state when it restarts.
	pairWithPager = sharingPair + `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
notify.webhook { name = "pager", url = "http://pager/", batch = 1, ignore = "state-lost" }
`
	pairWithDatabase = pairWithPager + `virtual_server "10.0.0.1:5432" { name = "db", real_server "192.168.0.2:5432" }`
)

// expectFailover compares the line on readiness and the hints with the beginnings of those lines.
func (d *pagingDirector) expectFailover(want ...string) {
	d.site.Helper()
	stream, err := d.admin.Stream(d.site.Context())
	must(d.site.T, err)
	got := append([]string{summary.ReadinessText(stream.Share)}, summary.FailoverHints(stream.Status)...)
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		d.site.Errorf("%s says %q, want %q", d.name, got, want)
	}
}

func (s *pagingSite) expectKindsOfPages(want ...string) {
	s.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	hasKind := func(m pagerMessage, kind string) bool { return m.Kind == kind }
	if !slices.EqualFunc(s.pages, want, hasKind) {
		s.Errorf("the pager got %v, want %q", s.pages, want)
	}
}

func TestAPairWarnsOnceOfAForgottenPolicy(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		master, backup := s.directors[0], s.directors[1]
		backup.edit(pairWithPager)
		master.edit(pairWithPager)
		advance(time.Minute)
		backup.stop()
		advance(10 * time.Second)
		master.expectFailover("failover: lb2 is not ready to take over: it has stopped")
		backup.start()
		advance(time.Minute)
		master.expectFailover("failover: lb2 is ready to take over")

		master.edit(pairWithDatabase)
		advance(time.Second)
		master.expectFailover("failover: lb2 is eligible, but would not serve everything", "HINT peer-differs: lb2 lacks db;")
		backup.expectFailover("failover: lb1 holds the VIPs", "HINT peer-differs: unlike lb1, this director lacks ")
		advance(14 * time.Minute)
		s.expectKindsOfPages()
		advance(3 * time.Minute)
		s.expectKindsOfPages("problem")

		for _, d := range []*pagingDirector{backup, master} {
			d.stop()
			d.start()
			advance(3 * time.Minute)
		}
		s.expectKindsOfPages("problem")

		backup.edit(pairWithDatabase)
		advance(3 * time.Minute)
		s.expectKindsOfPages("problem", "resolved")
	})
}

func TestSilenceDeclaresADifferenceIntended(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		master, backup := s.directors[0], s.directors[1]
		backup.edit(pairWithPager)
		master.edit(strings.Replace(pairWithDatabase, `name = "db",`, `silence = { "peer-differs" },`, 1))
		advance(time.Minute)
		master.expectFailover("failover: lb2 is ready to take over")
		backup.expectFailover("failover: lb1 holds the VIPs")
	})
}
