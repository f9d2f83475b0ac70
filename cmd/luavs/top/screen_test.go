package top

import (
	"fmt"
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

const shopKey = "tcp 10.0.0.1:80"

// typeKeys presses the keys that a terminal sends as a string.
func typeKeys(s *screen, typed string) {
	for _, key := range splitKeys(typed) {
		s.press(key)
	}
}

// openShop returns a screen with the servers a and b, of which a is selected.
func openShop(members ...status.MemberStatus) *screen {
	servers := []status.ServerStatus{{Addr: "a", State: model.StateUp}, {Addr: "b", State: model.StateUp}}
	s := &screen{width: 80, height: 24}
	s.query.Service = shopKey
	s.view.Service = &status.ServiceStatus{Name: "shop", Service: shopKey, Servers: servers, Members: members}
	return s
}

func TestKeysChangeTheQuery(t *testing.T) {
	for typed, want := range map[string]summary.Query{
		"\r":              {Service: "first"},
		"jjj\r":           {Service: "second"},
		"j\x1b[A\r":       {Service: "first"},
		"/wex\x7fb\r":     {Find: "web"},
		"/w\x1b[A\x01é\r": {Find: "wé"},
		"/web\x1bt":       {Trouble: true},
		"/web\r\r\x1b":    {Find: "web"},
		"/web\r\x1b":      {},
		"ss":              {Sort: "connections"},
		"g":               {Sort: "policy"},
		"gg":              {},
		"?t":              {},
	} {
		s := &screen{height: 24, view: summary.View{Rows: []summary.ServiceSummary{{Service: "first"}, {Service: "second"}}}}

		typeKeys(s, typed)

		if s.query != want {
			t.Errorf("%q: got %+v, want %+v", typed, s.query, want)
		}
	}
}

func TestScrollingNearTheEndAsksForMoreRows(t *testing.T) {
	for _, tt := range []struct{ rows, more, wantLimit int }{
		{rows: 20, more: 1, wantLimit: 40},
		{rows: 20},
		{rows: 100, more: 1},
	} {
		s := &screen{height: 24, view: summary.View{Rows: make([]summary.ServiceSummary, tt.rows), More: tt.more}}

		s.press("down")

		if s.query.Limit != tt.wantLimit {
			t.Errorf("%+v: got the limit %d", tt, s.query.Limit)
		}
	}
}

func TestACommandNeedsAReasonAndForTheLastServerAConfirmation(t *testing.T) {
	for _, tt := range []struct {
		name        string
		other       status.MemberStatus
		typed, want string
	}{
		{"another one serves", status.MemberStatus{Addr: "b", Weight: 1}, "ddisk\r", "drain a: disk"},
		{"no reason", status.MemberStatus{Addr: "b", Weight: 1}, "d \r", "Cancelled."},
		{"the last one", status.MemberStatus{Addr: "b"}, "ddisk\r", "To confirm, type shop"},
		{"the last one, no reason", status.MemberStatus{Addr: "b"}, "d\r", "Cancelled."},
		{"a sorry server", status.MemberStatus{Addr: "c", Weight: 1, Guest: true}, "ddisk\r", "To confirm"},
		{"confirmed", status.MemberStatus{Addr: "b"}, "mdisk\rshop\r", "maintenance a: disk"},
		{"a wrong name", status.MemberStatus{Addr: "b"}, "ddisk\ryes\r", "Cancelled."},
		{"an idle server", status.MemberStatus{Addr: "b"}, "jddisk\r", "drain b: disk"},
		{"a resume", status.MemberStatus{Addr: "b"}, "rdone\r", "resume a: done"},
		{"nothing is open", status.MemberStatus{Addr: "b"}, "\x1bd", "Press enter"},
	} {
		s := openShop(status.MemberStatus{Addr: "a", Weight: 1}, tt.other)

		typeKeys(s, tt.typed)

		got := s.footer().text
		if s.unsent != nil {
			got = fmt.Sprintf("%s %s: %s", s.unsent.Do, s.unsent.Server, s.unsent.Why)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q in it", tt.name, got, tt.want)
		}
	}
}
