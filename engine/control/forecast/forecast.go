// Package forecast says what an operator's command would do, and changes nothing. It applies the command to copies of
// the servers, and runs the real decision and the real rules of rotation on those.
//
// The loop of each virtual server calls [Suppose], and then [Of] puts all suppositions into sentences.
package forecast

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/ipvs"
)

// A Service is all that a forecast may use of a virtual server. Only Policy and InLoop are called outside its loop.
type Service struct {
	// Facts are the inputs of the rules of rotation, and View is that of the policy function.
	Facts rotation.Service
	View  *model.ServiceView
	// BeforeStart may be nil.
	BeforeStart *rotation.PreviousState
	Commands    *override.Service

	// Policy is nil if the policy function may have state or side effects.
	Policy func(*model.ServiceView) (model.Decision, error)
	// InLoop runs a function in the loop, and waits for it.
	InLoop func(context.Context, func()) error

	// AdminStates returns those of a server, and Resumed those that would remain after a resume with a rule.
	AdminStates func(netip.AddrPort) model.AdminStateSet
	Resumed     func(_ netip.AddrPort, rule func(model.AdminStateSet) model.AdminStateSet) model.AdminStateSet
	// DeclaredWeight returns the weight that a server has without a command.
	DeclaredWeight func(netip.AddrPort) int

	// Actual returns the kernel's entry as it was last read, and ReadEntry reads it again. Both may return nil.
	Actual, ReadEntry func() *ipvs.Entry
	// Floor returns what the last decision wants to keep in rotation.
	Floor func() model.Floor
	// PromotesStandbys reports whether the policy is known to turn to a healthy server when it has no other.
	PromotesStandbys func() bool
	// DrainTerms returns the facts from which a drain gets its deadline, and the time by which it ends in any case.
	DrainTerms func(netip.AddrPort, *server.Server, time.Time) (drain.Removal, time.Time)
}

// Refused returns the forecast for a command that would fail with an error.
func Refused(err error) request.Forecast {
	f := request.Forecast{Refusal: err.Error(), BreaksKeep: errors.Is(err, model.ErrKeep)}
	f.Fingerprint = fingerprintOf(f, nil)
	return f
}

// Of returns the forecast for all virtual servers of a command, in the order of their names. It calls their policy
// functions, so it must not run in a loop.
func Of(ctx context.Context, supposed []*Supposition) (request.Forecast, error) {
	var f request.Forecast
	var all []effect
	for _, p := range slices.SortedFunc(slices.Values(supposed), (*Supposition).compare) {
		effects, err := p.effects(ctx)
		if err != nil {
			return request.Forecast{}, fmt.Errorf("forecast for %s: %w", p.facts.Decl.Name, err)
		}
		all = append(all, effects...)
		if p.isAtRisk && f.AtRisk == "" {
			f.AtRisk = p.facts.Decl.Name
		}
	}
	for _, e := range all {
		f.Effects = append(f.Effects, e.Effect)
	}
	f.Fingerprint = fingerprintOf(f, all)
	return f, nil
}

func fingerprintOf(f request.Forecast, effects []effect) string {
	h := fnv.New64a()
	fmt.Fprintln(h, f.Refusal, f.AtRisk)
	departing := map[fate]int{}
	for _, e := range effects {
		if e.fate == "" {
			fmt.Fprintln(h, e.Condition, e.gist)
		}
		departing[e.fate] += e.destinations
	}
	return fmt.Sprintf("%x.%d.%d.%d", h.Sum64(), departing[mayFinish], departing[cutLater], departing[cutNow])
}
