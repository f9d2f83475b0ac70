package summary

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
)

const starting = "waiting for the first results"

// VIPText returns a line such as "vrrp web, master for 3h: 10.0.0.3 handed over; this director is eligible; peer 10.0.0.3".
func VIPText(s vrrp.Status, now time.Time) string {
	text := fmt.Sprintf("%v, %s for %s: %s", s, s.State, phrase.Age(now.Sub(s.Since)), s.Reason)
	if s.ID != 0 && s.Unfit != "" {
		text += "; this director is ineligible: " + s.Unfit
	} else if s.ID != 0 {
		text += "; " + cmp.Or(whyUnfit(s), "this director is eligible")
	}
	switch {
	case s.Simulated:
		return text + "; simulated, so no address is configured without --dataplane kernel or --proxy-vips"
	case s.ID == 0 || s.State == vrrp.Backup:
		return text
	case s.Peer.IsValid():
		return fmt.Sprintf("%s; peer %v", text, s.Peer)
	}
	return text + "; no peer seen"
}

func whyUnfit(s vrrp.Status) string {
	if s.Fit {
		return ""
	}
	return cmp.Or(s.Unfit, starting)
}

// unfit returns why the director should not get clients by its checks, or "".
func (t *Tally) unfit(s status.Status) string {
	switch {
	case len(s.Policies) == 0:
		return "no policy is active"
	case slices.ContainsFunc(s.Policies, func(p status.PolicyStatus) bool { return p.Isolated }):
		return "no server responds"
	case s.Share != nil && s.Share.CutOff:
		return "most servers do not respond"
	case t.starting > 0:
		return starting
	}
	return ""
}

// WhyUnfit returns why the director should not get the clients of a vrrp, an announce or a virtual server
// of the view, or any if the name is empty. It is "" if it should.
func (v View) WhyUnfit(name string) (why string, known bool) {
	if vip, ok := vrrp.Find(v.VIPs, name); ok {
		return whyUnfit(vip), true
	}
	why = v.Summary.Unfit
	if name == "" {
		for _, vip := range v.VIPs {
			why = cmp.Or(why, whyUnfit(vip))
		}
		return why, true
	}
	for _, r := range v.Rows {
		if (history.Subject{Service: r.Service, Name: r.Name}).IsService(name) {
			known = true
			if r.hasOutage() {
				why = r.Name + " " + r.Summary
			}
		}
	}
	return why, known
}
