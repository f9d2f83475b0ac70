package vrrp

import (
	"fmt"
	"time"
)

// A group is instances that move together, in the order of their names. Most have one.
type group struct {
	members []*instance
	due     time.Time // of the next step; zero: at once
}

// groupsOf sorts instances into groups.
func groupsOf(all []*instance) (groups []*group) {
	named := map[string]*group{}
	for _, in := range all {
		name := in.Spec.Group
		if in.end == removed {
			name = ""
		}
		g := named[name]
		if g == nil || name == "" {
			g = &group{}
			named[name] = g
			groups = append(groups, g)
		}
		g.members = append(g.members, in)
		in.group = g
	}
	return groups
}

// step does all that is due.
func (g *group) step(now time.Time) {
	var running []*machine
	for _, in := range g.members {
		in.decide(now, g.fitnessOf(in))
		if in.speaks {
			running = append(running, &in.m)
		}
	}
	tickTogether(now, running)
	g.due = now.Add(time.Hour)
	for _, in := range g.members {
		in.act(now)
		g.due = earlier(g.due, in.next(now))
	}
}

// fitnessOf returns the fitness of a member, for which that of all others counts too.
func (g *group) fitnessOf(in *instance) fitness {
	f := in.ownFitness()
	for _, other := range g.members {
		if other == in {
			continue
		}
		o := other.ownFitness()
		f.Known = f.Known && o.Known
		f.Failing = f.Failing || o.Failing
		f.Incomplete = f.Incomplete || o.Incomplete
		f.Barred = f.Barred || o.Barred
		f.Unproven = f.Unproven || o.Unproven
		f.Weight += o.Weight
		f.Weighted = f.Weighted || o.Weighted
		f.Impaired = f.Impaired || o.Impaired
		if f.Unfit == "" && o.Unfit != "" {
			f.Unfit = fmt.Sprintf("%v of its group: %s", other.Spec, o.Unfit)
		}
	}
	return f
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
