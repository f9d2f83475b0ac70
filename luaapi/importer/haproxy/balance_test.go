package haproxy

import (
	"fmt"
	"strings"
	"testing"

	"luavs/luaapi/importer/emit"
)

// importPair imports a backend with the directives and two servers, of which the first has the options.
func importPair(t *testing.T, directives, options string) *emit.Policy {
	t.Helper()
	text := fmt.Sprintf("listen db\nbind 10.0.0.1:80\n%s\nserver a 192.168.0.1 check %s\nserver b 192.168.0.2 check\n", directives, options)
	p := &emit.Policy{}
	if err := importAlone(p, []emit.File{{Path: "f", Text: text}}, nil); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestBalancingIsCarriedOver(t *testing.T) {
	for _, tt := range []struct{ directives, options, want string }{
		{"balance random", "", `scheduler = "twos"`},
		{"balance hash src", "", `scheduler = "mh"`},
		{"stick-table type ip size 1k expire 30m\nstick on src", "", "persistence = 1800,"},
		{"stick-table type ip size 1k\nstick match src\nstick store-request src", "", "persistence = 86400,"},
		{"stick-table type integer size 1\nstick on be_id table db", "", "{ stick = true }"},
		{"", "maxconn 100", `{ name = "a" }`},
		{"", "disabled weight 5", `{ name = "a", weight = 0 }`},
		{"", "slowstart 1m", `{ name = "b", weight = 100 }`},
		{"balance static-rr", "slowstart 1m", `{ name = "a" }`},
		{"", "observe layer4 error-limit 3 on-error mark-down", "observe = true"},
		{"", "on-marked-down shutdown-sessions", `shutdown_sessions = { "192.168.0.1:80" }`},
		{"timeout client 2h\ntimeout server 1h", "", "ipvsadm --set 3600 0 0"},
		{"timeout server 1m\ntimeout tunnel 2h", "", "ipvsadm --set 7200 0 0"},
		{"option persist", "", `scheduler = "wrr"`},
		{"option redispatch", "", "IPVS does not retry on another server"},
		{"balance random(1)", "", `scheduler = "wrr"`},
		{"balance random(2)", "", `scheduler = "twos"`},
		{"balance leastconn\nstick on dst", "weight 5", `{ name = "a" }`},
		{"balance first", "backup maxconn 10", "first = true"},
		{"timeout client 14m", "", "does not close idle connections"},
		{"retries 3", "", "IPVS does not retry"},
		{"mode http", "proto h2", "clients must speak"},
	} {
		if p := importPair(t, tt.directives, tt.options); !p.Complete() || !strings.Contains(fmt.Sprint(p.Text(), p.Notes), tt.want) {
			t.Errorf("%q, %q: want %s and no decision, got\n%s", tt.directives, tt.options, tt.want, p.Text())
		}
	}
}

func TestTheFrontendSetsTheTimeoutOfItsClients(t *testing.T) {
	const text = "defaults\ntimeout client 30s\ntimeout server 8h\n" +
		"frontend f\nbind 10.0.0.1:80\ntimeout client 2h\ndefault_backend db\nbackend db\nserver a 192.168.0.1\n"
	p := &emit.Policy{}
	if err := importAlone(p, []emit.File{{Path: "f", Text: text}}, nil); err != nil {
		t.Fatal(err)
	}
	if report := strings.Join(p.Report(), "\n"); !strings.Contains(report, "ipvsadm --set 7200 0 0") {
		t.Errorf("got\n%s", report)
	}
}

func TestBalancingThatNeedsADecision(t *testing.T) {
	for _, tt := range []struct{ directives, options, want string }{
		{"balance uri", "", "no such scheduler"},
		{"balance source\nhash-balance-factor 150", "", "hash-balance-factor"},
		{"balance first", "maxconn 10", "overflow"},
		{"balance first", "id 7", "lowest id"},
		{"balance first\nserver-template s 3 db.example.org:80", "", "order of the servers"},
		{"server-template s 3 db.example.org:80 weight 5", "", "get weight 1"},
		{"stick on dst if TRUE", "", "no conditions"},
		{"stick on src table other", "", "shared tables"},
		{"stick match dst", "", "no conditions"},
		{"stick on req.ssl_sni", "", "does not inspect requests"},
		{"stick-table type ip size 1\nstick on src", "", "only the last client"},
		{"stick on src", "backup non-stick", "all servers alike"},
		{"stick on dst\nbalance source", "", "at random"},
		{"stick on dst\noption persist", "", "option persist"},
		{"mode http\ncookie S insert", "", "does not inspect cookies"},
		{"", "observe layer7", "no HTTP errors"},
	} {
		if p := importPair(t, tt.directives, tt.options); p.Complete() || !strings.Contains(p.Text(), tt.want) {
			t.Errorf("%q, %q: want a decision on %q, got\n%s", tt.directives, tt.options, tt.want, p.Text())
		}
	}
}

// HAProxy chooses a server once for a whole backend, and each virtual server chooses for itself.
func TestABackendWithSeveralVirtualServersSaysThatTheyChooseSeparately(t *testing.T) {
	const (
		ports     = "bind 10.0.0.1:443\n"
		addresses = "bind 10.0.0.2:80\n"
		frontend  = "\nfrontend other\nbind 10.0.0.1:443\ndefault_backend db"
	)
	for _, tt := range []struct {
		directives, serverPort, after string
		wantsNote, wantsDecision      bool
	}{
		{ports + "stick on src", "", "", true, true},
		{ports + "stick on src", ":8080", "", true, true},
		{"bind 10.0.0.1:81-90\nstick on src", "", "", true, true},
		{"stick on src", "", frontend, true, true},
		{ports + "stick on dst", "", "", true, true},
		{ports + "stick on int(1)", "", "", true, true},
		{ports + "stick on fe_id", "", "", true, true},
		{ports + "balance source", "", "", true, true},
		{ports + "balance hash src", ":+1000", "", true, true},
		{addresses + "stick on src", "", "", true, false},
		{addresses + "stick on dst_port", "", "", true, false},

		{"stick on src", "", "", false, false},
		{ports, "", "", false, false},
		{ports + "stick on dst_port", "", "", false, false},
		{ports + "stick on so_id", "", "", false, false},
		{"stick on fe_id", "", frontend, false, false},
		{"bind 10.0.0.2:443\nstick on dst", "", "", false, false},
		{ports + "balance source", ":8080", "", false, false},
		{addresses + "balance source", "", "", false, false},
	} {
		text := fmt.Sprintf("listen db\nbind 10.0.0.1:80\n%s\nserver a 192.168.0.1%s\nserver b 192.168.0.2%[2]s%s\n", tt.directives, tt.serverPort, tt.after)
		p := &emit.Policy{}
		if err := importAlone(p, []emit.File{{Path: "f", Text: text}}, nil); err != nil {
			t.Fatal(err)
		}
		hasNote := strings.Contains(p.Text(), "separately")
		if hasNote != tt.wantsNote || p.Complete() == tt.wantsDecision {
			t.Errorf("%+v: got\n%s", tt, p.Text())
		}
	}
}
