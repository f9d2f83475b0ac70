package notify

import "testing"

func TestALineAgreesWithItsSubjects(t *testing.T) {
	for want, l := range map[string]line{
		"web has no server in rotation":       {whom: []string{"web"}, what: "has no server in rotation"},
		"web, dns have no server in rotation": {whom: []string{"web", "dns"}, what: "has no server in rotation"},
		"web, dns are on their sorry server":  {whom: []string{"web", "dns"}, what: "is on its sorry server"},
		"web, dns serve their clients again":  {whom: []string{"web", "dns"}, what: "serves its clients again"},
		"web1, web2 down: its disk is full":   {whom: []string{"web1", "web2"}, what: "down: its disk is full"},
	} {
		if got := l.text(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
