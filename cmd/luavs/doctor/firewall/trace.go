package firewall

// Reach says which of the packets that fit a description meet a rule.
type Reach uint8

// The reaches.
const (
	Some Reach = iota + 1 // those that match a condition that could not be evaluated
	Rest                  // all but those that match such a condition in an earlier rule
	All
)

// An Obstacle is a rule that drops or translates a packet.
type Obstacle struct {
	*Rule
	Reach Reach
	Chain *Chain // attached to the hook; it contains or calls the rule
}

// Trace returns the obstacles that a packet meets at some hooks, at most one for each chain.
func (rs Ruleset) Trace(p Packet, hooks ...Hook) []Obstacle { return rs.trace(&p, hooks) }

// Untracks reports whether a rule is certain to hide a packet of another host from connection tracking.
func (rs Ruleset) Untracks(p Packet) bool {
	rs.trace(&p, []Hook{Prerouting})
	return p.State == Untracked
}

// trace also changes the state of the packet as the rules do.
func (rs Ruleset) trace(p *Packet, hooks []Hook) (all []Obstacle) {
	for _, hook := range hooks {
		for _, c := range rs {
			bypassesNAT := c.nat && p.State != New
			if c.hook != hook || !c.table.sees(p.Family) || bypassesNAT {
				continue
			}
			t := tracer{packet: p, walked: map[*Chain]outcome{}}
			o := t.walk(c)
			if c.policy != nil {
				o.include(outcome{rule: c.policy, stops: yes}, o.returns)
			}
			if o.rule != nil {
				all = append(all, Obstacle{Rule: o.rule, Reach: o.reach(c), Chain: c})
			}
		}
	}
	return all
}

// An outcome lists how a chain can end. Yes is the end if no doubtful condition matches, and maybe is
// an end if one does.
type outcome struct {
	accepts, returns, stops truth
	rule                    *Rule // that stops the packet
}

func (o *outcome) include(other outcome, reached truth) {
	o.accepts = max(o.accepts, min(other.accepts, reached))
	o.returns = max(o.returns, min(other.returns, reached))
	if stops := min(other.stops, reached); stops > o.stops {
		o.stops, o.rule = stops, other.rule
	}
}

func (o *outcome) reach(c *Chain) Reach {
	switch {
	case o.stops == maybe:
		return Some
	case o.accepts != no, o.returns != no && c.policy == nil:
		return Rest
	}
	return All
}

type tracer struct {
	packet  *Packet
	walked  map[*Chain]outcome // so that each chain is walked once, even in a loop
	doubted bool               // a doubtful condition has led here
}

func (t tracer) walk(c *Chain) outcome {
	if o, ok := t.walked[c]; ok {
		return o
	}
	t.walked[c] = outcome{returns: yes}
	var o outcome
	reached := yes
	for _, r := range c.rules {
		match := r.matches(*t.packet)
		if match == no || reached == no {
			continue
		}
		inner := t
		inner.doubted = t.doubted || min(reached, match) == maybe
		ends, proceeds := inner.apply(r)
		o.include(ends, min(reached, match))
		if match == yes {
			reached = min(reached, proceeds)
		}
	}
	o.returns = max(o.returns, reached)
	t.walked[c] = o
	return o
}

// apply returns how a matching rule ends its chain, and whether the next rule is reached.
func (t tracer) apply(r *Rule) (ends outcome, proceeds truth) {
	switch r.Action {
	case accept:
		return outcome{accepts: yes}, no
	case leave:
		return outcome{returns: yes}, no
	case Drop, DNAT, SNAT:
		return outcome{stops: yes, rule: r}, no
	case opaque:
		return outcome{accepts: maybe, stops: maybe, rule: r}, maybe
	case goTo:
		return t.walk(r.target), no
	case jump:
		ends = t.walk(r.target)
		proceeds, ends.returns = ends.returns, no
		return ends, proceeds
	case untrack:
		if !t.doubted {
			t.packet.State = Untracked
		} else if t.packet.State != Untracked {
			t.packet.State = ""
		}
	}
	return outcome{}, yes
}
