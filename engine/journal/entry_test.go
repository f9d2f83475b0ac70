package journal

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
