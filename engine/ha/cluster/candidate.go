package cluster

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

// A Candidate offers to run the jobs of one policy, each from the first time that it asks for a term. The first
// director to ask gets a job. If nothing is shared, this one has them all, with the token 0. Any goroutine may use it.
type Candidate struct {
	// Group may be nil.
	Group *Group

	// The lock of the group guards these.
	jobs        map[string]*job
	isWithdrawn bool
}

// Term returns the term if this director runs a job. Otherwise its error names the one that does, or is
// [ErrAlone], as always among peers. It waits up to two seconds for an election.
func (c *Candidate) Term(ctx context.Context, name string) (term *Term, err error) {
	g := c.Group
	if g == nil {
		return &Term{Context: context.Background()}, nil
	}
	g.awaitBriefly(ctx, func() bool {
		term, err = c.standFor(name)
		if term != nil || err != nil {
			return true
		}
		key, isTaken := g.leaders[name]
		if isTaken && g.isConnected() && key.Lease != g.lease {
			err = fmt.Errorf("%s leads %s", leaderName(key), name)
			return true
		}
		err = ErrAlone
		canElect := g.failure == "" && g.pair == nil
		return !canElect
	})
	return term, err
}

// AwaitTerm waits until this director runs a job. It returns nil, nil if ctx ends first.
func (c *Candidate) AwaitTerm(ctx context.Context, name string) (term *Term, err error) {
	if c.Group == nil {
		return c.Term(ctx, name)
	}
	c.Group.await(ctx, func() bool {
		term, err = c.standFor(name)
		return term != nil || err != nil
	})
	return term, err
}

// standFor offers to run a job, and returns the term if this director runs it already.
func (c *Candidate) standFor(name string) (*Term, error) {
	if c.isWithdrawn {
		return nil, errors.New("this policy is no longer active")
	}
	if c.jobs == nil {
		c.jobs = map[string]*job{}
	}
	if c.jobs[name] == nil {
		if len(c.jobs) == maxJobs {
			return nil, fmt.Errorf("a policy may have %d names of jobs", maxJobs)
		}
		c.jobs[name] = c.Group.addCandidate(name)
	}
	return c.Group.termOf(c.jobs[name]), nil
}

// Withdraw ends all offers. The director keeps its jobs for the time of a lease, and so across a reload.
func (c *Candidate) Withdraw() {
	if c.Group == nil {
		return
	}
	c.Group.locked(func() {
		for _, j := range c.jobs {
			j.candidates--
			j.idleSince = time.Now()
		}
		c.jobs = nil
		c.isWithdrawn = true
	})
}
