package share

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/engine/health"
)

const (
	countPause = 20 * time.Millisecond // votes gather for so long
	rulePause  = 10 * time.Second      // after a rule has failed
	maxRulings = 10_000
)

// An Opinion is the vote of one observer, for people and rules.
type Opinion struct {
	Director string       `json:"director"`
	State    health.State `json:"state"` // unknown: it has not voted
	Reason   string       `json:"reason,omitempty"`
}

// A poll is what decides the targets of one bucket. It needs no lock, so a slow rule holds up no loop.
type poll struct {
	spec    *Spec
	roster  roster
	own     int      // the place of this director; -1: it does not vote
	doubts  bool     // see [silence]
	ballots []ballot // by place

	observers []int // of the selected target
	votes     []*Vote
}

func (g *Group) poll(bucket int) *poll {
	p := &poll{spec: g.spec, roster: g.roster, own: -1, doubts: g.doubts, ballots: make([]ballot, len(g.roster))}
	for i, o := range g.roster {
		if o.heard {
			p.ballots[i] = g.ballotOf(o.name, bucket)
		}
		if o.name == g.Name {
			p.own = i
		}
	}
	return p
}

func (p *poll) selectTarget(t *Target) {
	if p.spec == nil {
		return
	}
	p.observers, p.votes = p.roster.observersOf(t.id, p.spec.Observers, p.observers), p.votes[:0]
	for _, i := range p.observers {
		p.votes = append(p.votes, p.ballots[i].find(p.roster[i].number(t)))
	}
}

func (p *poll) opinions() (all []Opinion) {
	for i, v := range p.votes {
		all = append(all, Opinion{p.roster[p.observers[i]].name, v.State(), cmp.Or(v, &Vote{}).Reason})
	}
	return all
}

// Opinions returns the present votes of the observers, by name. A nil Target has none.
func (t *Target) Opinions() []Opinion {
	if t == nil {
		return nil
	}
	var p *poll
	t.voter.locked(func() { p = t.voter.poll(bucketOf(t.id)) })
	p.selectTarget(t)
	return p.opinions()
}

func (p *poll) count(state health.State) (n int) {
	for _, v := range p.votes {
		if v.State() == state {
			n++
		}
	}
	return n
}

// majority is the rule that is built in. Missing votes could not change what it returns. Where there are
// too few directors for that, they must all agree.
func (p *poll) majority() health.State {
	switch {
	case p.count(health.StateDown) >= min(p.spec.DownIf, len(p.votes)):
		return health.StateDown
	case p.count(health.StateUp) >= min(p.spec.Observers-p.spec.DownIf+1, len(p.votes)):
		return health.StateUp
	}
	return health.StateUnknown
}

// verdict returns the verdict for a state. Of the votes for that state it takes the middle one, so that
// one slow director changes no weight.
func (p *poll) verdict(state health.State) Verdict {
	v := Verdict{Observer: slices.Contains(p.observers, p.own)}
	if state == health.StateUnknown && p.own < 0 && p.count(health.StateUp) > 0 {
		state = health.StateUp // a director that abstains does not trust itself
	}
	if state == health.StateUnknown {
		return v
	}
	agree := slices.DeleteFunc(p.votes, func(v *Vote) bool { return v.State() != state })
	if len(agree) == 0 {
		agree = append(agree, &Vote{Down: state == health.StateDown, Reason: "decided by the rule function of share"})
	}
	slices.SortStableFunc(agree, func(a, b *Vote) int {
		return cmp.Or(cmp.Compare(a.Advice.Kind, b.Advice.Kind), cmp.Compare(a.Advice.Value, b.Advice.Value), cmp.Compare(a.Cause, b.Cause))
	})
	v.Vote, v.Spared = agree[(len(agree)-1)/2], !v.Observer && p.own >= 0 && !p.doubts
	return v
}

// rulings are the answers of the rule of a spec. Most targets have the same votes as others.
type rulings struct {
	spec  *Spec
	known map[string]health.State
	retry <-chan time.Time // not nil: the rule has failed
}

func (r *rulings) judge(ctx context.Context, p *poll) health.State {
	if p.count(health.StateUnknown) == len(p.votes) {
		return health.StateUnknown
	}
	if r.spec != p.spec || len(r.known) == maxRulings {
		*r = rulings{spec: p.spec, known: map[string]health.State{}}
	}
	if p.spec.Rule == nil || r.retry != nil {
		return p.majority()
	}
	opinions := p.opinions()
	key := fmt.Sprint(opinions)
	if _, ok := r.known[key]; !ok {
		state, err := p.spec.Rule(ctx, opinions)
		if err != nil {
			r.retry = time.After(rulePause)
			return p.majority()
		}
		r.known[key] = state
	}
	return r.known[key]
}

func (g *Group) recountAll() {
	for i := range g.buckets {
		g.buckets[i].uncounted = true
	}
	g.toCount.raise()
}

// keepCounting makes verdicts of votes until ctx ends.
func (g *Group) keepCounting(ctx context.Context) {
	for rule := new(rulings); pause(ctx, countPause); {
		select {
		case <-ctx.Done():
		case <-rule.retry:
			*rule = rulings{}
			g.locked(g.recountAll)
		case <-g.toCount:
			for i := range buckets {
				g.countBucket(ctx, i, rule)
			}
		}
	}
}

func (g *Group) countBucket(ctx context.Context, bucket int, rule *rulings) {
	var p *poll
	var targets []*Target
	g.locked(func() {
		if b := &g.buckets[bucket]; b.uncounted {
			p, targets, b.uncounted = g.poll(bucket), slices.Clone(b.targets), false
		}
	})
	for _, t := range targets {
		p.selectTarget(t)
		// Only this goroutine changes verdicts.
		if v, old := p.verdict(rule.judge(ctx, p)), t.verdict; !v.Vote.equal(old.Vote) || v.Observer != old.Observer || v.Spared != old.Spared {
			g.locked(func() { t.setVerdict(v) })
		}
	}
}

func (t *Target) setVerdict(v Verdict) {
	if v.Observer != t.verdict.Observer {
		t.bucket().unsent = true
		t.voter.toWrite.raise()
	}
	t.verdict = v
	if !t.queued {
		t.queued, t.voter.changed = true, append(t.voter.changed, t)
		t.voter.ready.raise()
	}
}
