package control

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// A Forecast says what an [Order] would do.
type Forecast struct {
	// Refusal says why the order would be refused, in which case it has no effects. BreaksKeep is true if a lower
	// [Order.Keep] would permit it.
	Refusal    string `json:"refusal,omitempty"`
	BreaksKeep bool   `json:"breaks_keep,omitempty"`

	// Effects say who would get new clients, what would become of open connections, and of what the order would warn.
	Effects []Effect `json:"effects,omitempty"`

	// AtRisk names a virtual server that would be closed, or lose its last healthy server or its quorum.
	AtRisk string `json:"at_risk,omitempty"`

	// Fingerprint changes with the forecast, except with the numbers of connections and the times that remain. For a
	// resume or a reopen, only the refusal and the warnings count.
	Fingerprint string `json:"fingerprint"`
}

// An Effect is one sentence of a [Forecast]. Its Condition is empty if that is neither good nor bad, or not known.
type Effect struct {
	Condition assess.Condition `json:"condition,omitempty"`
	Text      string           `json:"text"`

	// gist is the part of the effect that does not change by itself, with complete lists. It is empty if no change of
	// the effect is a reason to refuse the order.
	gist string
}

// Forecast says what a drain, maintenance, force, resume, close or reopen would do, and changes nothing. The targets,
// the limits and the warnings come from the code that [Engine.Order] runs.
func (e *Engine) Forecast(ctx context.Context, o Order) (Forecast, error) {
	// The reason changes nothing, and an operator types it after reading the forecast.
	o.Why, o.By = "", e.signature(o.By)
	var supposed []*supposition
	var refusal error
	err := e.do(ctx, func(loops loopSet) error {
		supposed, refusal = o.suppose(ctx, loops)
		return ctx.Err()
	})
	if err != nil {
		return Forecast{}, err
	}

	var f Forecast
	if refusal != nil {
		f.Refusal, f.BreaksKeep = refusal.Error(), errors.Is(refusal, model.ErrKeep)
	}
	// This is outside of do, so that a busy policy holds up no command.
	for _, p := range supposed {
		effects, err := p.effects(ctx)
		if err != nil {
			return Forecast{}, fmt.Errorf("forecast for %s: %w", p.facts.Decl.Name, err)
		}
		f.Effects = append(f.Effects, effects...)
		if p.isAtRisk && f.AtRisk == "" {
			f.AtRisk = p.facts.Decl.Name
		}
	}
	f.Fingerprint = f.fingerprint()
	return f, nil
}

func (f Forecast) fingerprint() string {
	h := fnv.New64a()
	fmt.Fprintln(h, f.Refusal, f.AtRisk)
	for _, effect := range f.Effects {
		if effect.gist != "" {
			fmt.Fprintln(h, effect.Condition, effect.gist)
		}
	}
	return fmt.Sprintf("%x", h.Sum64())
}

// suppose returns each virtual server as the order would leave it, or the error with which the order would be refused.
func (o Order) suppose(ctx context.Context, loops loopSet) (all []*supposition, err error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	if sets := verbOf(o.Do).sets; sets != override.AdminStates && sets != override.Force {
		return nil, fmt.Errorf("there is no forecast for %s", o.Do)
	}
	targets, err := o.targets(ctx, loops)
	if err != nil {
		return nil, err
	}

	run := commandRun{Order: o, left: map[ipvs.ServiceKey]capacity{}}
	for len(targets) > 0 {
		first := targets[0]
		isSameService := func(t commandTarget) bool { return t.key.service == first.key.service }
		own := filter(targets, isSameService)
		targets = slices.DeleteFunc(targets, isSameService)
		err := first.loop.doAfterCycle(ctx, func() error {
			if err := run.checkLimits(first.loop, own); err != nil {
				return err
			}
			all = append(all, newSupposition(o, own, run.left[first.key.service]))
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
