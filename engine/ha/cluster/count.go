package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
)

const (
	// countPause is how long votes gather before they are counted.
	countPause = 20 * time.Millisecond

	// rulePause is how long the majority decides after the rule function has failed.
	rulePause = 10 * time.Second

	maxRulings = 10_000
)

// rulings caches the results of a spec's rule function, because most targets have the same votes as others.
type rulings struct {
	spec  *Spec
	known map[string]model.State

	// retry is nil unless the function has failed. It receives when the function may be called again.
	retry <-chan time.Time
}

// decide returns the state of the poll's selected target.
func (r *rulings) decide(ctx context.Context, p *poll) model.State {
	if p.count(model.StateUnknown) == len(p.votes) {
		return model.StateUnknown
	}
	if r.spec != p.spec || len(r.known) == maxRulings {
		*r = rulings{spec: p.spec, known: map[string]model.State{}}
	}
	if p.spec.Rule == nil || r.retry != nil {
		return p.majority()
	}

	opinions := p.opinions()
	key := fmt.Sprint(opinions)
	if state, isKnown := r.known[key]; isKnown {
		return state
	}
	state, err := p.spec.Rule(ctx, opinions)
	if err != nil {
		r.retry = time.After(rulePause)
		return p.majority()
	}
	r.known[key] = state
	return state
}

func (g *Group) recountAll() {
	for i := range g.buckets {
		g.buckets[i].isUncounted = true
	}
	g.toCount.raise()
}

// keepCounting turns votes into verdicts until ctx ends. No other goroutine changes verdicts, so this one reads them
// without the lock.
func (g *Group) keepCounting(ctx context.Context) {
	var rule rulings
	for pause(ctx, countPause) {
		select {
		case <-ctx.Done():
		case <-rule.retry:
			rule = rulings{}
			g.locked(g.recountAll)
		case <-g.toCount:
			for i := range bucketCount {
				g.countBucket(ctx, i, &rule)
			}
		}
	}
}

func (g *Group) countBucket(ctx context.Context, bucket int, rule *rulings) {
	p, targets := g.takeUncounted(bucket)
	for _, t := range targets {
		p.selectTarget(t)
		state := rule.decide(ctx, p)
		verdict := p.verdict(state)
		if !verdict.equal(t.verdict) {
			g.locked(func() { t.setVerdict(verdict) })
		}
	}
}

// takeUncounted returns the targets of a bucket with their poll, or nothing if the last count still holds.
func (g *Group) takeUncounted(bucket int) (*poll, []*Target) {
	g.mu.Lock()
	defer g.mu.Unlock()
	b := &g.buckets[bucket]
	if !b.isUncounted {
		return nil, nil
	}
	b.isUncounted = false
	return g.newPoll(bucket), slices.Clone(b.targets)
}

// setVerdict stores a new verdict, and notifies the voter.
func (t *Target) setVerdict(v Verdict) {
	if v.Observer != t.verdict.Observer {
		t.bucket().isUnsent = true
		t.voter.toWrite.raise()
	}
	t.verdict = v
	if !t.isQueued {
		t.isQueued = true
		t.voter.changed = append(t.voter.changed, t)
		t.voter.ready.raise()
	}
}
