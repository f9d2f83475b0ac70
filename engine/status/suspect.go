package status

import (
	"time"

	"luavs/engine/model"
)

// SuspectStatus says why passive health checks give a server weight 0.
type SuspectStatus struct {
	Since   time.Time `json:"since"`
	Reason  string    `json:"reason"`
	Weight  int       `json:"weight"`            // that it gets back
	Lasting bool      `json:"lasting,omitempty"` // for over a minute
}

// showSuspects corrects the members and servers by the weight 0 that suspects have in the table.
func (s *ServiceStatus) showSuspects(v *model.ServiceView) {
	if len(v.Suspects) == 0 {
		return
	}
	suspects := map[string]bool{}
	for _, addr := range v.Suspects {
		suspects[addr.String()] = true
	}
	for i, m := range s.Members {
		if suspects[m.Addr] {
			s.Members[i].Weight = 0
		}
	}
	for i, srv := range v.Servers {
		if why := srv.Suspect; suspects[s.Servers[i].Addr] {
			lasting := why.IsLasting()
			s.Servers[i].Suspect = &SuspectStatus{Since: why.Since, Reason: why.Reason, Weight: s.Servers[i].Serves, Lasting: lasting}
			s.Servers[i].Serves = 0
		}
	}
}
