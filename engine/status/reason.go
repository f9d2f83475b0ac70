package status

import (
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// A Reason is one rule that makes a server anything else than up and in rotation at its declared weight, or that has
// declined to act on it.
type Reason struct {
	Rule  string `json:"rule"`  // a name for scripts, such as "hold-down"
	Text  string `json:"text"`  // what the rule does to this server
	Until string `json:"until"` // what would end that
}

// addReasons appends to Why. It drops a reason that repeats the previous one, as several checks may have one result.
func (s *ServerStatus) addReasons(all ...reason.Reason) {
	for _, r := range all {
		isRepeated := len(s.Why) > 0 && s.Why[len(s.Why)-1] == Reason(r)
		if !isRepeated {
			s.Why = append(s.Why, Reason(r))
		}
	}
}

// showReasons fills Why of each server. A view that was not made for the status leaves it empty, because the reasons of
// the weight alone would hide that of the state.
func (s *ServiceStatus) showReasons(v *model.ServiceView) {
	if v.Reasons == nil {
		return
	}
	for i, srv := range v.Servers {
		shown := &s.Servers[i]
		ofState, ofRotation := v.Reasons(srv)
		shown.addReasons(ofState...)
		shown.addReasons(weightReasons(v, srv, shown.WeightOverride)...)
		shown.addReasons(ofRotation...)
	}
}
