package control

import (
	"context"
	"fmt"
	"slices"

	"luavs/engine/control/forecast"
	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// Forecast says what a drain, maintenance, force, weight, resume, close or reopen would do, and changes nothing. The
// targets, the limits and the warnings come from the code that [Engine.Command] runs.
func (e *Engine) Forecast(ctx context.Context, asked request.Submission) (request.Forecast, error) {
	c := operator.Command{Submission: asked}
	// The reason changes nothing, and an operator types it after reading the forecast.
	c.Why, c.By = "", e.signature(c.By)
	var supposed []*forecast.Supposition
	var refusal error
	err := e.do(ctx, func(loops loopSet) error {
		supposed, refusal = newCommandRun(c).suppose(ctx, loops)
		return ctx.Err()
	})
	switch {
	case err != nil:
		return request.Forecast{}, err
	case refusal != nil:
		return forecast.Refused(refusal), nil
	}
	// This is outside of do, so that a busy policy holds up no command.
	return forecast.Of(ctx, supposed)
}

// suppose returns each virtual server as the command would leave it, or the error with which the command would be
// refused.
func (r *commandRun) suppose(ctx context.Context, loops loopSet) (all []*forecast.Supposition, err error) {
	if err := r.Validate(); err != nil {
		return nil, err
	}
	if r.Sets() == override.Membership {
		return nil, fmt.Errorf("there is no forecast for %s", r.Do)
	}
	targets, err := findTargets(ctx, loops, r.Command)
	if err != nil {
		return nil, err
	}

	for len(targets) > 0 {
		first := targets[0]
		isSameService := func(t commandTarget) bool { return t.ServiceKey == first.ServiceKey }
		own := filter(targets, isSameService)
		targets = slices.DeleteFunc(targets, isSameService)
		err := first.loop.doAfterCycle(ctx, func() error {
			if err := r.checkLimits(first.loop, own); err != nil {
				return err
			}
			var named []operator.Target
			for _, t := range own {
				named = append(named, t.Target)
			}
			tooFew := r.left[first.ServiceKey].warning(first.ServiceLabel())
			all = append(all, forecast.Suppose(r.Command, forecastService(ctx, first.loop, first.service()), named, tooFew))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// forecastService returns what a forecast may use of a service. It must run in the loop.
func forecastService(ctx context.Context, l *policyLoop, s *service) forecast.Service {
	return forecast.Service{
		Facts:            s.facts(),
		View:             s.decisionView(),
		BeforeStart:      s.beforeStart,
		Commands:         s.commands,
		Policy:           purePolicy(ctx, s.decl),
		InLoop:           l.callBeforeCycle,
		AdminStates:      s.allAdminStates,
		Resumed:          s.resumedAdminStates,
		DeclaredWeight:   s.declaredWeight,
		Actual:           func() *ipvs.Entry { return s.entry.Actual },
		ReadEntry:        func() *ipvs.Entry { return currentEntries(l, []ipvs.ServiceKey{s.key()})[s.key()] },
		Floor:            s.floor,
		PromotesStandbys: s.promotesStandbys,
		DrainTerms:       s.drainTerms,
	}
}

// purePolicy returns the policy of a service, or nil if its function may have state or side effects.
func purePolicy(ctx context.Context, decl *model.Service) func(*model.ServiceView) (model.Decision, error) {
	switch {
	case decl.Decider == nil:
		return func(v *model.ServiceView) (model.Decision, error) { return selectUp(v), nil }
	case decl.DeciderTraits.IsPure:
		return policyOf(ctx, decl.Decider)
	}
	return nil
}
