package engine

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/journal"
)

// reportTargetsOf reads lines "SERVICE NAME SERVER ADDR CHECK".
func reportTargetsOf(lines ...string) (all []reportTarget) {
	for _, line := range lines {
		w := append(strings.Fields(line), "")
		all = append(all, reportTarget{serverRef: serverRef{Subject: journal.Subject{Service: w[0], Name: w[1], Server: w[2], Addr: w[3]}}, check: w[4]})
	}
	return all
}

func TestChecksOfAReport(t *testing.T) {
	all := reportTargetsOf(
		"tcp:80 web a 192.168.0.1:80", "tcp:80 web b 192.168.0.2:80", "tcp:81 app a 192.168.0.1:81",
		"tcp:80 web c [2001:db8::1]:80 disk", "tcp:80 web c [2001:db8::1]:80 load",
	)
	tests := []struct {
		report Report
		want   string // addresses and checks
		err    string
	}{
		{Report{Server: "192.168.0.1:80"}, "192.168.0.1:80", ""},
		{Report{Server: "192.168.0.1"}, "192.168.0.1:80 192.168.0.1:81", ""},
		{Report{Server: "a"}, "192.168.0.1:80 192.168.0.1:81", ""},
		{Report{Server: "a", Service: "app"}, "192.168.0.1:81", ""},
		{Report{Server: "a", Service: "tcp:80"}, "192.168.0.1:80", ""},
		{Report{Server: "2001:db8::1", Check: "disk"}, "[2001:db8::1]:80disk", ""},
		{Report{Server: "c", Check: "load"}, "[2001:db8::1]:80load", ""},
		{Report{Server: "c"}, "", "server c has several check.ttl; choose one with --check: disk, load"},
		{Report{Server: "c", Check: "cpu"}, "", `no check "cpu" has a check.ttl; known: disk, load`},
		{Report{Server: "b", Check: "cpu"}, "", `no check "cpu" has a check.ttl; known: one without a name`},
		{Report{Server: "b", Service: "app"}, "", `no service "app" has a check.ttl; known: tcp:80`},
		{Report{Server: ""}, "", `no server "" has a check.ttl; known: 192.168.0.1:80, 192.168.0.1:81, 192.168.0.2:80, [2001:db8::1]:80`},
	}
	for _, tt := range tests {
		meant, err := tt.report.resolve(all)
		var got []string
		for _, a := range meant {
			got = append(got, a.Addr+a.check)
		}
		if diff := cmp.Diff(tt.want, strings.Join(got, " ")); diff != "" || (tt.err == "") != (err == nil) || err != nil && err.Error() != tt.err {
			t.Errorf("%+v: %v\n%s", tt.report, err, diff)
		}
	}
}

func TestAMessageListsFewNames(t *testing.T) {
	var lines []string
	for i := range 100 {
		lines = append(lines, fmt.Sprintf("tcp:80 web s%d %v", i, netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 80)))
	}
	_, err := Report{Server: "x"}.resolve(reportTargetsOf(lines...))
	if err == nil || !strings.HasSuffix(err.Error(), " and 80 more") || strings.Count(err.Error(), ", ") != maxListed-1 {
		t.Errorf("got %v", err)
	}
}
