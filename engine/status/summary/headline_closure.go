package summary

import (
	"strings"
	"time"

	"luavs/engine/model"
)

// closureTitles returns texts such as "web is closed by maria for another 59m".
func closureTitles(rows []ServiceSummary, now time.Time) []string {
	var closures clauses
	for _, r := range rows {
		switch c := r.closure.current; {
		case c != nil:
			author := authorOf(model.AdminState{By: c.By, Owner: c.Owner})
			closures.add(r.Name, closedSummary+" "+authorText(author, c.Expires, now))
		case r.closure.isReopening:
			closures.add(r.Name, reopeningSummary)
		}
	}
	return closures.texts("virtual server")
}

// closedClientsText says what the clients of closed virtual servers get. There must be at least one.
func closedClientsText(rows []ServiceSummary) string {
	var outcomes clauses
	for _, r := range rows {
		if isClosed(r) {
			outcomes.add(r.Name, string(r.closure.outcome))
		}
	}
	return outcomesText(outcomes)
}

func outcomesText(outcomes clauses) string {
	return "Clients of " + strings.Join(outcomes.texts("virtual server"), "; those of ")
}

func isClosed(r ServiceSummary) bool { return r.closure.current != nil }
