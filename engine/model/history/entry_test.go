package history

import (
	"strings"
	"testing"
)

func TestOnlyRealServersAreNamedApartFromWhatHappened(t *testing.T) {
	web1 := Subject{Name: "shop", Server: "web1"}
	web2 := Subject{Name: "shop", Server: "web2"}
	tests := []struct {
		subjects  []Subject
		what, who string
	}{
		{[]Subject{web1}, "1 server went down", "web1 in shop"},
		{[]Subject{web1, web2}, "2 servers went down", "web1, web2 in shop"},
		{[]Subject{{Name: "shop"}}, "shop went down", ""},
		{nil, "site.lua went down", ""},
	}
	for _, tt := range tests {
		e := Entry{Policy: "site.lua", Kind: Down, Subjects: tt.subjects, Count: max(1, len(tt.subjects))}

		what, who := e.Parts(maxNamed)

		if what != tt.what || who != tt.who {
			t.Errorf("got %q and %q, want %q and %q", what, who, tt.what, tt.who)
		}
	}
}

func TestAShortNameStandsForTheServerInTheSharedDomain(t *testing.T) {
	tests := []struct {
		short, names, full string
		candidates         int
	}{
		{"db", "db.example.net db2.example.net db.example.net", "db.example.net", 1},
		{"db", "db.dr.example.net db.example.net", "db.example.net", 2},
		{"db", "db.example.org db.example.net", "db", 2},
		{"10", "10.0.0.1:80", "10", 0},
	}
	for _, tt := range tests {
		full, candidates := FullName(tt.short, strings.Fields(tt.names))

		if full != tt.full || len(candidates) != tt.candidates {
			t.Errorf("%s among %s: got %s of %q, want %s of %d", tt.short, tt.names, full, candidates, tt.full, tt.candidates)
		}
	}
}

func TestAnIPv6AddressMatchesInEverySpelling(t *testing.T) {
	s := Subject{Service: "tcp [2001:db8::1]:80", Name: "shop", Server: "web1", Addr: "[2001:db8::a]:80"}
	for name, want := range map[string]bool{
		"2001:db8::a": true, "2001:DB8::A": true, "2001:0db8:0:0:0:0:0:a": true, "[2001:DB8:0::A]:80": true,
		"[2001:DB8::A]:81": false, "2001:DB8::A1": false, "WEB1": false, "": false,
	} {
		if got := s.IsServer(name); got != want {
			t.Errorf("server %q: got %v, want %v", name, got, want)
		}
	}
	for name, want := range map[string]bool{
		"[2001:db8::1]:80": true, "[2001:DB8:0::1]:80": true, "tcp [2001:DB8::1]:80": true,
		"udp [2001:DB8::1]:80": false, "[2001:DB8::1]:81": false, "2001:DB8::1": false, "SHOP": false, "": false,
	} {
		if got := s.IsService(name); got != want {
			t.Errorf("service %q: got %v, want %v", name, got, want)
		}
	}

	var j Log
	j.Add("site.lua", s, Down, "refused", "")
	found := j.Find(Query{Service: "tcp [2001:DB8::1]:80", Server: "[2001:DB8::A]:80"})
	if len(found.Entries) != 1 || len(found.Outages) != 1 {
		t.Errorf("got %+v, want one entry and one outage", found)
	}
}

func TestNamedGivesEachMachineOnce(t *testing.T) {
	in := func(server, service string) Subject { return Subject{Server: server, Name: service} }
	for want, subjects := range map[string][]Subject{
		"web2 went down: refused (http, https)": {in("web2", "https"), in("web2", "http")},
		"web1, web2 went down: refused (http)":  {in("web2", "http"), in("web1", "http")},
		"":                                      {in("web1", "http"), in("web2", "https")},
	} {
		e := Entry{Kind: Down, Reason: "refused", Subjects: subjects, Count: len(subjects)}
		if got := e.Named(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
