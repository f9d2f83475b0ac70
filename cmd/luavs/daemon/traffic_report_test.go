package daemon

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// trafficReport returns examples/traffic-report for a pagingSite. It checks no server, and logs its mails. Its days begin
// at nightlyDue.
func trafficReport(t *testing.T) string {
	text, err := os.ReadFile("../../../examples/traffic-report/policy.lua")
	must(t, err)
	ownSite := regexp.MustCompile(`(?m)^(vrrp|share|  check|  fail_open) .*$`)
	policy := ownSite.ReplaceAllString(string(text), "")
	policy = regexp.MustCompile(`exec.run .*`).ReplaceAllString(policy, `log.info("mail " .. report_of(day):match "connections: %d+")`)
	return strings.Replace(policy, `time.format(moment, "%F", zone)`, `time.format(moment - 240, "%F")`, 1)
}

func TestTheTrafficReportOfAPairCountsEachConnectionOnce(t *testing.T) {
	servertest.Slow(t)
	const pair = pairVRRP + pairShare
	tests := []struct {
		name string

		// The first director has 100 connections before these steps, and the second has 20 after them.
		before, after string
	}{
		{"a yield", "yield:1", ""},
		{"the master stays dead", "crash:1", ""},
		{"the master returns", "crash:1 -1m start:1", ""},
		{"the master is unplugged over midnight", "unplug:1", "2m plug:1"},
		{"the new master dies at midnight", "yield:1 -50s resume:1", "-1s crash:2 3m start:2"},
		{"both stop over midnight", "yield:1", "-5s stop:1 stop:2 2m start:1 start:2"},
		{"a failover follows the report", "yield:1 -50s resume:1", "7m yield:2"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withPagingSite(t, pair, func(s *pagingSite) {
				s.editAll(pair + trafficReport(t))
				advance(15 * time.Second)

				s.directors[0].connections.Add(100)
				s.play("-2m " + tt.before + " -40s")
				s.directors[1].connections.Add(20)
				s.play(tt.after + " 15m")

				mails := regexp.MustCompile(`mail connections: \d+`).FindAllString(s.logged.String(), -1)
				if got, want := strings.Join(mails, ", "), "mail connections: 120"; got != want {
					s.Errorf("got %q, want %q", got, want)
				}
			})
		})
	}
}
