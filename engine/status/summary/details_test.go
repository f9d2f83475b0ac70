package summary

import (
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/status"
)

func TestTheDetailsAddUpTheOutagesOfAServer(t *testing.T) {
	const addr = "192.168.0.1:80"
	now := time.Now()
	open := &status.ServiceStatus{Servers: []status.ServerStatus{{Addr: addr}}}
	view := View{Now: now, Service: open, Details: detailsOf(ServiceSummary{}, open, now)}
	ended := history.Outage{Since: now.Add(-3 * time.Minute), Until: now.Add(-2 * time.Minute)}
	ongoing := history.Outage{Since: now.Add(-time.Second)}

	view.AddOutages(func(history.Subject) []history.Outage { return []history.Outage{ended, ongoing} })

	if got := view.Details.Servers[addr]; got.Outages != 2 || got.Downtime != 61 {
		t.Errorf("got %+v, want 2 outages of 61 seconds in all", got)
	}
}
