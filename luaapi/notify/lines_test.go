package notify

import (
	"strings"
	"testing"

	"luavs/engine/model"
)

func TestALineAgreesWithItsSubjects(t *testing.T) {
	for want, l := range map[string]line{
		"web has no server in rotation": {subjects: []string{"web"}, predicate: "has no server in rotation"},
		"web, dns have no server in rotation": {subjects: []string{"web", "dns"},
			predicate: "has no server in rotation"},
		"web, dns are on their sorry server": {subjects: []string{"web", "dns"}, predicate: "is on its sorry server"},
		"web, dns serve their clients again": {subjects: []string{"web", "dns"},
			predicate: "serves its clients again"},
		"web1, web2 down: its disk is full": {subjects: []string{"web1", "web2"},
			predicate: "down: its disk is full"},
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
			l := line{name: model.ProblemServiceAffected, subjects: []string{prefix + number},
				predicate: "has no server in rotation"}
			changes = append(changes, change{alert: alert{Kind: kindProblem}, line: l})
		}
		r := report{own: &ledger{}, shared: &ledger{}, pair: &ledger{}}
		m := r.summaryNotification(changes)
		if m.headline != want || !strings.Contains(m.Subject, prefix+"3") {
			t.Errorf("got the headline %q and the subject %q, want %q and all names", m.headline, m.Subject, want)
		}
	}
}
