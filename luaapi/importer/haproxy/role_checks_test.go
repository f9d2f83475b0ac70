package haproxy

import (
	"strings"
	"testing"
)

func TestACheckForARoleNamesTheCheckThatKnowsRoles(t *testing.T) {
	const redis = `option tcp-check|tcp-check send info\ replication\r\n|tcp-check expect `
	for _, tt := range []struct{ rules, options, want string }{
		{"option httpchk OPTIONS /primary", "port 8008", "check.patroni"},
		{"option httpchk GET /replica?lag=1MB", "port 9000", "check.patroni"},
		{"option httpchk|http-check send meth GET uri /leader", "", "check.patroni"},
		{"option httpchk", "port 8008", "check.patroni"},
		{"option httpchk|http-check connect port 8008", "", "check.patroni"},
		{redis + "string role:master", "", "check.redis"},
		{redis + "rstring role:slave", "", "check.redis"},
		{"option httpchk", "port 8080", ""},
		{"option httpchk GET /health", "port 8008", ""},
		{"option httpchk GET /masterpiece", "", ""},
		{redis + "string redis_version", "", ""},
	} {
		servers := "|server a 192.168.0.1:80 check " + tt.options + "|server b 192.168.0.2:80 check " + tt.options
		report := changesOf(t, web+tt.rules+servers)

		for _, check := range []string{"check.patroni", "check.redis"} {
			if strings.Contains(report, check) != (check == tt.want) {
				t.Errorf("%s %s: want %q as the only advice in\n%s", tt.rules, tt.options, tt.want, report)
			}
		}
		if strings.Contains(report, "more like it") {
			t.Errorf("%s %s: a note is repeated for each server:\n%s", tt.rules, tt.options, report)
		}
	}
}
