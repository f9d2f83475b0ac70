package summary

import (
	"time"

	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// Details are what a view shows of its open virtual server, beside the status.
type Details struct {
	Problems []ProblemGroup           `json:"problems,omitempty"` // as in its [ServiceSummary]
	Closure  string                   `json:"closure,omitempty"`  // likewise
	Servers  map[string]ServerDetails `json:"servers"`            // by address

	// Notes has, by address, the reason as a [ServerLine] words it, if that is not the Reason in Servers.
	Notes map[string]string `json:"notes,omitempty"`
}

// ServerDetails are the words and figures of one real server that its status does not have.
type ServerDetails struct {
	State     string           `json:"state"`               // see [status.ServerStatus.StateText]
	Condition assess.Condition `json:"condition,omitempty"` // as in its [ServerLine]
	Since     time.Time        `json:"since,omitzero"`      // likewise
	Reason    string           `json:"reason"`              // see [status.ServerStatus.StateReason]
	Checks    []string         `json:"checks,omitempty"`    // see [status.CheckStatus.Label]
	Outages   int              `json:"outages"`             // in the last week
	Downtime  float64          `json:"downtime_seconds"`    // of those
}

func detailsOf(r ServiceSummary, s *status.ServiceStatus, now time.Time) *Details {
	d := &Details{Problems: r.Problems, Closure: r.Closure, Servers: make(map[string]ServerDetails, len(s.Servers)), Notes: map[string]string{}}
	notes := newNoteWriter(s, now)
	for _, srv := range s.Servers {
		line := lineOfServer(&srv)
		server := ServerDetails{State: srv.StateText(), Condition: line.Condition, Since: line.Since, Reason: srv.StateReason()}
		for _, c := range srv.Checks {
			server.Checks = append(server.Checks, c.Label())
		}
		d.Servers[srv.Addr] = server
		if note := withCheckedPorts(notes.reasonText(&srv), &srv); note != "" && note != server.Reason {
			d.Notes[srv.Addr] = note
		}
	}
	return d
}

// AddOutages counts the outages of each server of the open virtual server.
func (v *View) AddOutages(outagesOf func(history.Subject) []history.Outage) {
	if v.Details == nil {
		return
	}
	for addr, server := range v.Details.Servers {
		outages := outagesOf(history.Subject{Service: v.Service.Service, Addr: addr})
		server.Outages, server.Downtime = len(outages), history.Downtime(outages, v.Now).Round(time.Second).Seconds()
		v.Details.Servers[addr] = server
	}
}
