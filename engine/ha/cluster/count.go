package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
)

// Every director counts the same ballots by the same rule, so they reach a verdict without a leader.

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

// notInRoster is the index of a director that does not vote.
const notInRoster = -1

// A poll is a snapshot of all that decides the targets of one bucket. It needs no lock, so a slow rule holds up no
// loop. It evaluates one target at a time.
type poll struct {
	spec   *Spec
	roster roster

	// ballots has the ballot of each director in the roster, and ownIndex says which director is this one.
	ballots  []ballot
	ownIndex int

	// doubts is as in [silence].
	doubts bool

	// observers are the indexes of the directors that check the selected target, and votes are theirs.
	observers []int
	votes     []*Vote
}

func (g *Group) newPoll(bucket int) *poll {
	p := &poll{
		spec:     g.spec,
		roster:   g.roster,
		ballots:  make([]ballot, len(g.roster)),
		ownIndex: notInRoster,
		doubts:   g.doubts,
	}
	for i, o := range g.roster {
		if o.isHeard {
			p.ballots[i] = g.ballotOf(o.name, bucket)
		}
		if o.name == g.Name {
			p.ownIndex = i
		}
	}
	return p
}

// selectTarget looks up the observers of a target and their votes, to which the other methods then refer.
func (p *poll) selectTarget(t *Target) {
	if p.spec == nil {
		return
	}
	p.observers = p.roster.observersOf(t.id, p.spec.Observers, p.observers)
	p.votes = p.votes[:0]
	for _, i := range p.observers {
		number := p.roster[i].ballotKey.number(t)
		p.votes = append(p.votes, p.ballots[i].find(number))
	}
}

func (p *poll) opinions() []model.Opinion {
	var opinions []model.Opinion
	for i, vote := range p.votes {
		opinion := model.Opinion{Director: p.roster[p.observers[i]].name, State: vote.State()}
		if vote != nil {
			opinion.Reason = vote.Reason
		}
		opinions = append(opinions, opinion)
	}
	return opinions
}

// Opinions returns the present votes of the observers, sorted by name.
func (t *Target) Opinions() []model.Opinion {
	var p *poll
	t.voter.locked(func() { p = t.voter.newPoll(bucketOf(t.id)) })
	p.selectTarget(t)
	return p.opinions()
}

func (p *poll) count(state model.State) int {
	n := 0
	for _, vote := range p.votes {
		if vote.State() == state {
			n++
		}
	}
	return n
}

// majority is the built-in rule. It decides only when the missing votes could not change the result. If there are too
// few directors for that, they must all agree.
func (p *poll) majority() model.State {
	neededForDown := min(p.spec.DownIf, len(p.votes))
	neededForUp := min(p.spec.Observers-p.spec.DownIf+1, len(p.votes))
	if p.count(model.StateDown) >= neededForDown {
		return model.StateDown
	}
	if p.count(model.StateUp) >= neededForUp {
		return model.StateUp
	}
	return model.StateUnknown
}

// verdict returns the verdict for the state that the rule has decided on. It uses up the votes.
func (p *poll) verdict(state model.State) Verdict {
	isObserver := slices.Contains(p.observers, p.ownIndex)
	abstains := p.ownIndex == notInRoster
	if state == model.StateUnknown && abstains && p.count(model.StateUp) > 0 {
		// A director that abstains trusts any other more than itself.
		state = model.StateUp
	}
	if state == model.StateUnknown {
		return Verdict{Observer: isObserver}
	}
	return Verdict{
		Vote:     p.medianVote(state),
		Observer: isObserver,
		Spared:   !isObserver && !abstains && !p.doubts,
	}
}

// medianVote returns the middle one of the votes for a state, so that one slow director changes no weight.
func (p *poll) medianVote(state model.State) *Vote {
	agreeing := slices.DeleteFunc(p.votes, func(v *Vote) bool { return v.State() != state })
	if len(agreeing) == 0 {
		return &Vote{Down: state == model.StateDown, Reason: "decided by the rule function of share"}
	}
	slices.SortStableFunc(agreeing, func(a, b *Vote) int {
		return cmp.Or(
			cmp.Compare(a.Advice.Kind, b.Advice.Kind),
			cmp.Compare(a.Advice.Value, b.Advice.Value),
			cmp.Compare(a.Cause, b.Cause),
		)
	})
	return agreeing[(len(agreeing)-1)/2]
}
