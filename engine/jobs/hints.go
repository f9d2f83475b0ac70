package jobs

import (
	"fmt"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/internal/textfmt"
)

// maxNamed limits the names of jobs in a hint.
const maxNamed = 5

// Hints names the jobs with once that this director runs although another gets the clients of their policy. That happens
// if etcd elects the director in charge, or a vrrp of another policy does.
func (s *Set) Hints(now time.Time) []string {
	vip, isBackup := s.env.Elections.lostBy(s.env.Policy)
	if !isBackup {
		return nil
	}
	var names []string
	for _, j := range s.listed(now) {
		if j.claim != nil && j.standby() == "" {
			names = append(names, "job "+j.Tracking.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	const text = "this director runs %s, but sees no traffic of %v, whose master is %v; " +
		`if a job needs that traffic, replace its once with a test of vip.state == "master"`
	return []string{fmt.Sprintf(text, textfmt.ShortList(names, maxNamed, ", "), vip, vip.Master)}
}

// lostBy returns a vrrp of a policy that has another master. It returns false if this director is the master of any
// vrrp of that policy, because the jobs then run where some of the clients are.
func (e *Elections) lostBy(policy string) (lost vrrp.Status, isLost bool) {
	if e.VIPs == nil {
		return vrrp.Status{}, false
	}
	for _, vip := range e.VIPs() {
		switch {
		case vip.ID == 0 || vip.Policy != policy:
		case vip.State == vrrp.Master:
			return vrrp.Status{}, false
		case vip.Master.IsValid() && !isLost:
			lost, isLost = vip, true
		}
	}
	return lost, isLost
}
