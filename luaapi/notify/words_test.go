package notify

import (
	"strings"
	"testing"

	"luavs/engine/model"
)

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

func TestLongNamesLeaveRoomInAHeadline(t *testing.T) {
	const long = "checkout/payment-gateway-frontend:https-"
	for prefix, want := range map[string]string{
		"web": "web1, web2, web3 have no server in rotation",
		long:  long + "1 and 2 more have no server in rotation",
	} {
		var changes []change
		for _, number := range []string{"1", "2", "3"} {
			l := line{name: model.ProblemServiceAffected, whom: []string{prefix + number}, what: "has no server in rotation"}
			changes = append(changes, change{alert: alert{Kind: problemKind}, line: l})
		}
		r := report{own: &book{}, shared: &book{}, pair: &book{}}
		m := r.noticeOf(changes, true)
		if m.headline != want || !strings.Contains(m.Subject, prefix+"3") {
			t.Errorf("got the headline %q and the subject %q, want %q and all names", m.headline, m.Subject, want)
		}
	}
}
