package assess

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
)

// A Trouble is the servers of a virtual server that are out for one reason. Those that are up have weight 0.
type Trouble struct {
	State   model.State `json:"state"`
	Names   []string    `json:"names"` // the first three
	Count   int         `json:"count"`
	Since   time.Time   `json:"since"`           // of the earliest
	Latest  time.Time   `json:"latest,omitzero"` // when the last of them got this state
	Reason  string      `json:"reason"`
	By      string      `json:"by,omitempty"`
	Drained bool        `json:"drained,omitempty"` // they are draining, and have left the IPVS table
	Did     string      `json:"did"`               // what became of them
}

// What describes the trouble without the names, as in "2 servers down for 4m: connection refused".
func (t Trouble) What(now time.Time) string {
	g := phrase.ServerGroup{State: t.StateText() + t.AgeText(now) + t.ByText(), Reason: t.Reason, Count: t.Count}
	return g.Text(phrase.WithCauses)
}

// Group returns the trouble without its age, so that it stays true in a message that is read later.
func (t Trouble) Group() phrase.ServerGroup {
	if t.Did == keptInRotation {
		t.Reason += ", but " + keptInRotation
	}
	return phrase.ServerGroup{State: t.StateText() + t.ByText(), Reason: t.Reason, Names: t.Names, Count: t.Count}
}

// AgeText returns how long the trouble has lasted, to follow its state. Servers at weight 0 are given without it.
func (t Trouble) AgeText(now time.Time) string {
	if t.State == model.StateUp {
		return ""
	}
	return " for " + phrase.AgeRange(t.Since, t.Latest, now)
}

// ByText returns who has taken the servers out, to follow their state.
func (t Trouble) ByText() string {
	if t.By == "" {
		return ""
	}
	return " by " + t.By
}

// StateText returns the state, to follow the names of the servers.
func (t Trouble) StateText() string {
	switch {
	case t.Drained:
		return "drained"
	case t.State == model.StateMaintenance:
		return "in maintenance"
	case t.State == model.StateUp:
		return "at weight 0"
	}
	return t.State.String()
}

// MaxTroubles is how many reasons of a virtual server are told apart.
const MaxTroubles = 5

const (
	noNewConnections = "gets no new connections"
	keptInRotation   = "kept in rotation"
)

// isOut reports whether a server gets no clients, for another reason than that the policy does not need it yet.
func isOut(srv status.ServerStatus) bool {
	if IsUp(&srv) {
		return srv.IsWeightless()
	}
	return srv.State != model.StateUnknown && !srv.Standby
}

// reasonOfState says why a server is not up. It leaves out the further reasons, which would split servers that have
// failed alike into several groups.
func reasonOfState(srv *status.ServerStatus) string {
	if len(srv.Why) == 0 {
		return srv.Reason
	}
	return srv.Why[0].Text
}

// whyWeightless leaves out the results of the checks if a command has taken the weight.
func whyWeightless(srv status.ServerStatus) string {
	if srv.Weight == 0 {
		return cmp.Or(srv.WeightReason, "set by a command")
	}
	return srv.StateReason()
}

// ByState puts servers that are down first, and those that are up last.
func ByState(a, b Trouble) int {
	order := []model.State{model.StateDown, model.StateDraining, model.StateMaintenance, model.StateUp}
	return slices.Index(order, a.State) - slices.Index(order, b.State)
}

// troubles returns the servers that are out, first those that are down.
func troubles(s *status.ServiceStatus) (all []Trouble) {
	did := map[string]string{}
	for _, m := range s.Members {
		did[m.Addr] = [...]string{"has weight 0", keptInRotation}[min(1, m.Weight)]
	}
	for _, d := range s.Draining {
		did[d.Addr] = noNewConnections
	}
	for _, srv := range s.Servers {
		if !isOut(srv) {
			continue
		}
		t := Trouble{State: srv.State, Since: srv.StateSince(), Reason: reasonOfState(&srv), Drained: srv.IsDrained(), Did: cmp.Or(did[srv.Addr], "out of rotation")}
		if srv.IsForcedButDead() {
			t.State = model.StateDown
		}
		if srv.AdminState != nil {
			t.By = srv.AdminState.By
		}
		if srv.IsWeightless() {
			t.Reason = whyWeightless(srv)
			t.Did = noNewConnections
		}
		if s.Critical {
			t.Did = "critical monitor"
		} else if s.Monitor {
			t.Did = "monitor only"
		}
		all = addTrouble(all, t, srv.Name)
	}
	slices.SortStableFunc(all, ByState)
	return all
}

func addTrouble(all []Trouble, t Trouble, name string) []Trouble {
	same := func(o Trouble) bool {
		return o.State == t.State && o.Drained == t.Drained && o.Reason == t.Reason && o.By == t.By && o.Did == t.Did
	}
	if len(all) >= MaxTroubles && !slices.ContainsFunc(all, same) {
		t.Reason, t.By = phrase.OtherCauses, ""
	}
	i := slices.IndexFunc(all, same)
	if i < 0 {
		i, all = len(all), append(all, t)
	}
	all[i].Count++
	if all[i].Count <= 3 {
		all[i].Names = append(all[i].Names, name)
	}
	if t.Since.Before(all[i].Since) {
		all[i].Since = t.Since
	}
	all[i].Latest = schedule.Latest(all[i].Latest, t.Since)
	return all
}
