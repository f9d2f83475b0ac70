package top

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// A fakeDaemon has a fixed view, and counts the commands that it gets.
type fakeDaemon struct {
	view                summary.View
	viewErr, commandErr error
	commands            int
}

func (d *fakeDaemon) View(context.Context, summary.Query) (summary.View, error) {
	return d.view, d.viewErr
}

func (d *fakeDaemon) Command(context.Context, request.Command) ([]request.Result, error) {
	d.commands++
	return nil, d.commandErr
}

func TestACommandIsSentOnlyForWhatTheUserSaw(t *testing.T) {
	for _, tt := range []struct {
		daemon       fakeDaemon
		wantCommands int
		want         string
	}{
		{fakeDaemon{}, 1, "q quit"},
		{fakeDaemon{commandErr: errors.New("forbidden")}, 1, "forbidden"},
		{fakeDaemon{viewErr: errors.New("refused")}, 0, "does not respond"},
		{fakeDaemon{view: summary.View{Seen: "other servers"}}, 0, "the servers changed"},
	} {
		s := openShop()
		typeKeys(s, "ddisk\r")

		s.exchange(t.Context(), &tt.daemon)

		got := s.footer().text
		if tt.daemon.commands != tt.wantCommands || !strings.Contains(got, tt.want) {
			t.Errorf("got %d commands and %q, want %d and %q", tt.daemon.commands, got, tt.wantCommands, tt.want)
		}
	}
}

func TestOnlyChangedLinesAreWritten(t *testing.T) {
	out, err := os.Create(filepath.Join(t.TempDir(), "screen"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	s := openShop()
	shown := s.draw(paint)
	s.message = "Cancelled."

	s.show(out, shown)

	written, err := os.ReadFile(out.Name())
	if !bytes.Contains(written, []byte(s.message)) || bytes.Contains(written, []byte("shop")) {
		t.Errorf("got %q and the error %v, want only the line with the message", written, err)
	}
}

func TestNoColorReplacesOnlyColours(t *testing.T) {
	for _, tt := range []struct{ noColor, style, want string }{
		{"", red, red},
		{"1", red, bold},
		{"1", reverse, reverse},
		{"1", "", ""},
	} {
		t.Setenv("NO_COLOR", tt.noColor)

		if got := paint(tt.style, "web"); !strings.HasPrefix(got, "\x1b["+tt.want+"mweb") {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestOnlyATerminalGetsTheWordsOfTheStatus(t *testing.T) {
	web2 := status.ServerStatus{Name: "web2", Addr: "b", State: model.StateDown, Reason: "refused"}
	shop := status.ServiceStatus{
		Name: "shop", Service: "tcp 10.0.0.1:80", Settled: true, Members: []status.MemberStatus{{Addr: "a", Weight: 1}},
		Servers: []status.ServerStatus{{Name: "web1", Addr: "a", State: model.StateUp, Serving: true}, web2},
	}
	site := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{shop}}}}
	for size, want := range map[string][]string{
		"80x24": {"! web2 is down", "Clients are served; 1 of 2 servers up", "x web2 down: refused"},
		"pipe":  {"! shop has 1 of 2 servers up", "x 1 server down for 0s: refused; out of rotation (web2)"},
	} {
		t.Setenv(terminal.SizeVariable, size)
		var out strings.Builder

		err := Once(t.Context(), fixedSite{status: site}, &out)

		for _, text := range want {
			if err != nil || !strings.Contains(out.String(), text) {
				t.Errorf("%s: no %q (%v) in\n%s", size, text, err, &out)
			}
		}
	}
}

func TestOnlyATerminalGetsTheNameOfAPeer(t *testing.T) {
	peer := netip.MustParseAddrPort("10.0.0.3:8849")
	site := status.Status{
		VIPs:  []vrrp.Status{{Name: "site", ID: 1, State: vrrp.Backup, Reason: "10.0.0.3 is master"}},
		Share: &cluster.Status{Name: "lb1", Peers: []cluster.Peer{{Name: "lb2", Address: peer}}},
	}
	event := history.Entry{Kind: history.Backup, Reason: "10.0.0.3 has a higher priority", Count: 1}
	event.Subjects = []history.Subject{{Name: "vrrp site"}}
	for size, want := range map[string][]string{
		"120x40": {"lb2 has a higher priority"},
		"pipe":   {"10.0.0.3 has a higher priority", "10.0.0.3 is master"},
	} {
		t.Setenv(terminal.SizeVariable, size)
		var out strings.Builder

		err := Once(t.Context(), fixedSite{status: site, events: []history.Entry{event}}, &out)

		for _, text := range want {
			if err != nil || !strings.Contains(out.String(), text) {
				t.Errorf("%s: no %q (%v) in\n%s", size, text, err, &out)
			}
		}
	}
}

// A fixedSite only shows a status.
type fixedSite struct {
	Daemon
	status status.Status
	events []history.Entry
}

func (d fixedSite) View(_ context.Context, q summary.Query) (summary.View, error) {
	return summary.Look(status.StreamOf(d.status), d.events, q)
}
