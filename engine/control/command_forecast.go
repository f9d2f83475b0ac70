package control

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// Forecast says what a drain, maintenance, force, weight, resume, close or reopen would do, and changes nothing. The
// targets, the limits and the warnings come from the code that [Engine.Command] runs.
func (e *Engine) Forecast(ctx context.Context, asked request.Command) (request.Forecast, error) {
	c := command{asked}
	// The reason changes nothing, and an operator types it after reading the forecast.
	c.Why, c.By = "", e.signature(c.By)
	var supposed []*supposition
	var refusal error
	err := e.do(ctx, func(loops loopSet) error {
		supposed, refusal = c.suppose(ctx, loops)
		return ctx.Err()
	})
	if err != nil {
		return request.Forecast{}, err
	}

	var f request.Forecast
	if refusal != nil {
		f.Refusal, f.BreaksKeep = refusal.Error(), errors.Is(refusal, model.ErrKeep)
	}
	var all []effect
	// This is outside of do, so that a busy policy holds up no command.
	for _, p := range supposed {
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

// suppose returns each virtual server as the command would leave it, or the error with which the command would be
// refused.
func (c command) suppose(ctx context.Context, loops loopSet) (all []*supposition, err error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if handlings[c.Do].sets == override.Membership {
		return nil, fmt.Errorf("there is no forecast for %s", c.Do)
	}
	targets, err := c.targets(ctx, loops)
	if err != nil {
		return nil, err
	}

	run := commandRun{command: c, left: map[ipvs.ServiceKey]capacity{}}
	for len(targets) > 0 {
		first := targets[0]
		isSameService := func(t commandTarget) bool { return t.key.service == first.key.service }
		own := filter(targets, isSameService)
		targets = slices.DeleteFunc(targets, isSameService)
		err := first.loop.doAfterCycle(ctx, func() error {
			if err := run.checkLimits(first.loop, own); err != nil {
				return err
			}
			all = append(all, newSupposition(c, own, run.left[first.key.service]))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	// The loops are in no particular order.
	slices.SortFunc(all, (*supposition).compare)
	return all, nil
}
