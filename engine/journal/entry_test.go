package journal

import (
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
