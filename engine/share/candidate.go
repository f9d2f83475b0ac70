package share

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// maxJobs is how many jobs a candidate may have. Each has a key for as long as it lives.
const maxJobs = 1000

// ErrAlone is the error of a director that cannot know which one runs a job.
var ErrAlone = errors.New("no leader is known without etcd")

// A Candidate offers to run jobs for one policy: each from when it first asks for it. The first director to
// ask gets a job. If nothing is shared, this one has them all, with the token 0. Any goroutine may use it.
type Candidate struct {
	Group *Group // may be nil

	jobs      map[string]*job // guarded by the lock of the group
	withdrawn bool
}

// Term returns the term if this director runs a job. Otherwise its error names the one that does, or is
// [ErrAlone], as always among peers. It waits up to two seconds for an election.
func (c *Candidate) Term(ctx context.Context, name string) (term *Term, err error) {
	g := c.Group
	if g == nil {
		return &Term{Context: context.Background()}, nil
	}
	g.awaitBriefly(ctx, func() bool {
		if term, err = c.ask(name); term != nil || err != nil {
			return true
		}
		if e, taken := g.leaders[name]; taken && g.isConnected() && e.Lease != g.lease {
			err = fmt.Errorf("%s leads %s", leaderName(e), name)
			return true
		}
		err = ErrAlone
		return g.failure != "" || g.pair != nil
	})
	return term, err
}

// AwaitTerm waits until this director runs a job. It returns nil, nil if ctx ends first.
func (c *Candidate) AwaitTerm(ctx context.Context, name string) (term *Term, err error) {
	if c.Group == nil {
		return c.Term(ctx, name)
	}
	c.Group.await(ctx, func() bool { term, err = c.ask(name); return term != nil || err != nil })
	return term, err
}

func (c *Candidate) ask(name string) (*Term, error) {
	g := c.Group
	switch {
	case c.withdrawn:
		return nil, errors.New("this policy is no longer active")
	case c.jobs[name] != nil:
		return g.termOf(c.jobs[name]), nil
	case len(c.jobs) == maxJobs:
		return nil, fmt.Errorf("a policy may have %d names of jobs", maxJobs)
	case c.jobs == nil:
		c.jobs = map[string]*job{}
	}
	if g.jobs[name] == nil {
		g.jobs[name] = &job{}
	}
	c.jobs[name] = g.jobs[name]
	g.jobs[name].candidates++
	g.toWrite.raise()
	return g.termOf(g.jobs[name]), nil
}

// Withdraw ends all offers. The director keeps its jobs for the time of a lease, and so over a reload.
func (c *Candidate) Withdraw() {
	if c.Group == nil {
		return
	}
	c.Group.locked(func() {
		for _, j := range c.jobs {
			j.candidates, j.idleSince = j.candidates-1, time.Now()
		}
		c.jobs, c.withdrawn = nil, true
	})
}
