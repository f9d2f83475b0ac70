package cli

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/status"
)

// Two services of one host, or two ports in different states, must not get one answer.
func TestWhyAnswersOnceForThePortsOfAMachine(t *testing.T) {
	checkOtherPort := func(s *status.ServiceStatus) { s.Servers[1].Checks[0].Port = 80 }
	for _, c := range []struct {
		changeHTTPS func(*status.ServiceStatus)
		want        []string
	}{
		{func(*status.ServiceStatus) {}, []string{"web2 down for 1m0s in http, https: refused"}},
		{checkOtherPort, []string{"web2 down for 1m0s in http, https: refused"}},
		{
			func(s *status.ServiceStatus) { s.Servers[1].Since = s.Servers[1].Since.Add(-time.Hour) },
			[]string{"web2 down for 1m0s to 1h1m in http, https: refused"},
		},
		{
			func(s *status.ServiceStatus) { s.Servers[1].Reason = "timeout" },
			[]string{"web2 down for 1m0s in http: refused", "web2 down for 1m0s in https: timeout"},
		},
		{
			func(s *status.ServiceStatus) { s.Servers[1].Name = "web-db" },
			[]string{"web2 down for 1m0s in http: refused", "web-db down for 1m0s in https: refused"},
		},
	} {
		s := smallPair(func(s *status.ServiceStatus) {
			failSecond("refused")(s)
			s.Servers[1].Checks = []status.CheckStatus{{Outcome: "fail", Reason: "refused"}}
		})
		c.changeHTTPS(&s.Policies[0].Services[1])
		var out strings.Builder

		for _, story := range mergePorts(mergeStories(findServers(s, "10.0.0.12", ""))) {
			story.print(&page{out: &out, columns: 80}, s.Now)
		}

		if diff := cmp.Diff(c.want, regexp.MustCompile("(?m)^web.*").FindAllString(out.String(), -1)); diff != "" {
			t.Errorf("first lines (-want +got):\n%s", diff)
		}
		if checks := strings.Count(out.String(), "fail after"); checks != 2 {
			t.Errorf("%d checks in\n%s", checks, &out)
		}
	}
}

func TestWhyGivesNoAgeToAFailureThatIsolationIgnores(t *testing.T) {
	s := smallPair(func(s *status.ServiceStatus) {
		s.Servers[0].Why = []status.Reason{{Rule: "isolation", Text: "ignored"}}
	})
	var out strings.Builder
	findServers(s, "web1", "")[0].print(&page{out: &out, columns: 80}, s.Now)
	if want := "web1 failing in http: ignored"; !strings.HasPrefix(out.String(), want) {
		t.Errorf("want %q at the beginning of:\n%s", want, &out)
	}
}
