package summary

import (
	"slices"
	"strings"
	"testing"
)

func TestAMachineBehindManyVIPsIsNamedFirst(t *testing.T) {
	const summary = "has 1 of 2 servers up"
	down := func(server, reason, services string) (all []Statement) {
		for service := range strings.FieldsSeq(services) {
			all = append(all, downIn(service, summary, reason, server)...)
		}
		return all
	}
	each := func(s Statement) (all []Statement) {
		for _, s.Subject = range []string{"a", "b", "c", "d"} {
			all = append(all, s)
		}
		return all
	}
	web1 := down("web1", "refused", "a b c d")
	const web1Line = "web1 down: refused. a, b, c, d have 1 of 2 servers up"
	for _, tt := range []struct {
		name           string
		statements     []Statement
		line, headline string
	}{
		{"many VIPs", web1, web1Line, "web1: a, b"},
		{"two ports", slices.Concat(web1, down("web1", "timeout", "e f g h")), web1Line, "web1: a, b"},
		{"two machines", slices.Concat(web1, down("web2", "refused", "e f g h")), web1Line, "web1, web2: a, b"},
		{"a recovery", each(Statement{Server: "web1", Effect: "up again"}), "web1 up again, in a, b, c, d", "web1: a, b"},
		{"few VIPs", web1[:3], "a, b, c have 1 of 2 servers up: 1 server down: refused (web1)", "a, b"},
		{"an outage", slices.Concat(each(Statement{Effect: "has no server"}), web1), "a, b, c, d have no server: 1 server down: refused (web1)", "a, b"},
	} {
		const room = 70
		d := DigestOf(tt.statements)
		if got := d.Lines("")[0]; got != tt.line {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.line)
		}
		for _, got := range []string{d.Headline(room), d.Title(room)} {
			if !strings.HasPrefix(got, tt.headline) || len(got) > room {
				t.Errorf("%s: got %q, want at most %d bytes that begin with %q", tt.name, got, room, tt.headline)
			}
		}
	}
}
