package status

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/reason"
)

// The status names each rule that applies to a server. Those of its state and its rotation come with the view, and those of its
// weight are worked out here.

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

// A WeightOverride describes the command that has replaced the declared weight of a server.
type WeightOverride struct {
	Owner   model.Owner `json:"owner,omitempty"`
	By      string      `json:"by,omitempty"`
	Why     string      `json:"why,omitempty"`
	Since   time.Time   `json:"since,omitzero"`
	Expires time.Time   `json:"expires,omitzero"`
}

// showWeights says of each server why its weight differs from the declared one.
func (s *ServiceStatus) showWeights(v *model.ServiceView) {
	overrides := map[netip.AddrPort]*WeightOverride{}
	for _, r := range v.Weights {
		overrides[r.Server] = &WeightOverride{Owner: r.Owner, By: r.By, Why: r.Why, Since: r.Since, Expires: r.Expires()}
	}
	for i, srv := range v.Servers {
		shown := &s.Servers[i]
		shown.WeightOverride = overrides[srv.Destination.Addr]
		var texts []string
		for _, a := range adjustments(v, srv, shown.WeightOverride) {
			texts = append(texts, a.Text)
		}
		shown.WeightReason = strings.Join(texts, "; ")
	}
}

// weightReasons returns the part of [ServerStatus.Why] that concerns the weight. The override may be nil.
func weightReasons(v *model.ServiceView, srv *model.ServerView, override *WeightOverride) (all reason.List) {
	for _, a := range adjustments(v, srv, override) {
		if a.result != "" {
			a.Text = a.result + "; " + a.Text
		}
		all.Add(a.Reason)
	}
	if srv.Configured == 0 && srv.Declared == 0 {
		all.Add(reason.ZeroWeight)
	}
	return all
}

// text returns a phrase such as "set by maria: memory leak".
func (o *WeightOverride) text() string {
	text := "set by " + cmp.Or(o.By, "a command")
	if o.By == "" && o.Owner == model.OwnerPolicy {
		text = "set by " + history.ByPolicy
	}
	if !o.Expires.IsZero() {
		text += " until " + o.Expires.Local().Format(time.DateTime+" MST")
	}
	if o.Why != "" {
		text += ": " + o.Why
	}
	return text
}

// An adjustment is a rule that changes a weight.
type adjustment struct {
	reason.Reason

	// result is what a check has reported with its advice, unless another reason of the server says that.
	result string
}

// adjustments lists what changes the weight of a server, in the order in which it applies. The override may be nil.
func adjustments(v *model.ServiceView, srv *model.ServerView, override *WeightOverride) (all []adjustment) {
	add := func(r reason.Reason) { all = append(all, adjustment{Reason: r}) }
	if override != nil {
		add(reason.SetWeight.With(fmt.Sprintf("weight %d instead of %d, %s", srv.Configured, srv.Declared, override.text())))
	}
	if srv.State != model.StateUp {
		return all
	}

	addAdvice := func(advice check.Advice, from string, last check.Result) {
		if advice.Kind == check.NoAdvice || srv.Destination.Weight == srv.Configured {
			return
		}
		a := adjustment{Reason: reason.CheckWeight.With(fmt.Sprintf("%v from %s", advice, from))}
		if last.Outcome == check.Pass {
			a.result = last.Reason
		}
		all = append(all, a)
	}
	for _, c := range srv.Checks {
		addAdvice(c.Advice, c.Label, c.Last)
	}
	if srv.Combined != nil {
		addAdvice(srv.Combined.Advice, "the combine function", *srv.Combined)
	}
	if srv.InSlowStart {
		add(reason.SlowStart)
	}
	choice := v.Basis.LastGood.Choice(srv.Destination.Addr)
	if choice.Selected && choice.ReturnedWeight() != choice.Weight && !srv.IsZeroed {
		add(reason.PolicyWeight.With(fmt.Sprintf("weight %d from the policy function", choice.ReturnedWeight())))
	}
	return all
}
