package control

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/status/phrase"
)

// A Report is a result that `luavs report` delivers to a passive check (check.ttl).

// reportTargetsOf returns the checks from which a report can select. Each line has the key and the name of a service,
// the name and the address of a server, and optionally the name of the check.
func reportTargetsOf(lines ...string) (all []reportTarget) {
	for _, line := range lines {
		words := strings.Fields(line)
		var target reportTarget
		if len(words) > 4 {
			target.check = words[4]
		}
		target.Subject = history.Subject{Service: words[0], Name: words[1], Server: words[2], Addr: words[3]}
		all = append(all, target)
	}
	return all
}

func TestAReportSelectsChecksByServerServiceAndName(t *testing.T) {
	all := reportTargetsOf(
		"tcp:80 web a 192.168.0.1:80",
		"tcp:80 web b 192.168.0.2:80",
		"tcp:81 app a 192.168.0.1:81",
		"tcp:80 web c [2001:db8::1]:80 disk",
		"tcp:80 web c [2001:db8::1]:80 load",
	)
	tests := []struct {
		report request.Report

		// want has the address of each selected server, followed by the name of its check.
		want    string
		wantErr string
	}{
		{request.Report{Server: "192.168.0.1:80"}, "192.168.0.1:80", ""},
		{request.Report{Server: "192.168.0.1"}, "192.168.0.1:80 192.168.0.1:81", ""},
		{request.Report{Server: "a"}, "192.168.0.1:80 192.168.0.1:81", ""},
		{request.Report{Server: "a", Service: "app"}, "192.168.0.1:81", ""},
		{request.Report{Server: "a", Service: "tcp:80"}, "192.168.0.1:80", ""},
		{request.Report{Server: "2001:db8::1", Check: "disk"}, "[2001:db8::1]:80disk", ""},
		{request.Report{Server: "c", Check: "load"}, "[2001:db8::1]:80load", ""},
		{request.Report{Server: "c"}, "", "server c has several check.ttl; choose one with --check: disk, load"},
		{request.Report{Server: "c", Check: "cpu"}, "", `no check "cpu" has a check.ttl; known: disk, load`},
		{request.Report{Server: "b", Check: "cpu"}, "", `no check "cpu" has a check.ttl; known: one without a name`},
		{request.Report{Server: "b", Service: "app"}, "", `no service "app" has a check.ttl; known: tcp:80`},
		{
			request.Report{Server: ""}, "",
			`no server "" has a check.ttl; known: 192.168.0.1:80, 192.168.0.1:81, 192.168.0.2:80, [2001:db8::1]:80`,
		},
	}
	for _, tt := range tests {
		targets, err := resolveReport(tt.report, all)

		var selected []string
		for _, target := range targets {
			selected = append(selected, target.Addr+target.check)
		}
		if got := strings.Join(selected, " "); got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.report, got, tt.want)
		}
		if got := errorText(err); got != tt.wantErr {
			t.Errorf("%+v: got the error %q, want %q", tt.report, got, tt.wantErr)
		}
	}
}

func TestTheErrorForAnUnknownServerListsOnlySomeOfTheKnownOnes(t *testing.T) {
	var lines []string
	for i := range 100 {
		lines = append(lines, fmt.Sprintf("tcp:80 web s%d 10.0.0.%d:80", i, i))
	}

	_, err := resolveReport(request.Report{Server: "x"}, reportTargetsOf(lines...))

	message := errorText(err)
	if !strings.HasSuffix(message, " and 80 more") {
		t.Errorf("got %q, want it to count 80 more", message)
	}
	if got := strings.Count(message, ", ") + 1; got != phrase.MaxListed {
		t.Errorf("got %d names, want %d", got, phrase.MaxListed)
	}
}
