package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/internal/textfmt"
)

// In a cluster, a director runs a job only while the key below leaders/ is on its present lease.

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

// A Term is a time in which this director runs a job, and no other does.
type Term struct {
	// The context is cancelled when the term ends.
	context.Context

	// Token is above that of all earlier terms. A director that was stopped may act once more after its
	// term: what it acts on should refuse a token below the highest that it has seen.
	Token int64
}

// A job is one that this director has offered to run.
type job struct {
	// candidates counts the policies that want the job. idleSince is when one last withdrew.
	candidates int
	idleSince  time.Time

	// term is nil unless this director runs the job. endTerm cancels its context.
	term    *Term
	endTerm context.CancelFunc

	// resigned is the token of a term that this director has given up, although its key may still exist.
	resigned int64
}

// addCandidate counts another candidate for a job, and returns the job.
func (g *Group) addCandidate(name string) *job {
	j := g.jobs[name]
	if j == nil {
		j = &job{}
		g.jobs[name] = j
	}
	j.candidates++
	g.toWrite.raise()
	return j
}

// termOf returns the term of a job, or nil. A director that shares nothing begins one on demand.
func (g *Group) termOf(j *job) *Term {
	isShared := g.spec != nil
	if isShared && !g.isMember() {
		return nil
	}
	if !isShared && j.term == nil {
		j.begin(0)
	}
	return j.term
}

func (j *job) begin(token int64) {
	j.term = &Term{Token: token}
	j.term.Context, j.endTerm = context.WithCancel(context.Background())
}

func (j *job) stop() {
	if j.term != nil {
		j.endTerm()
		j.term = nil
	}
}

// updateTerms follows the keys. Only a key on the present lease makes a leader, never the absence of others.
func (g *Group) updateTerms() {
	for name, j := range g.jobs {
		key := g.leaders[name]
		isOurs := g.isMember() && key.Lease == g.lease && key.Created != j.resigned
		isLost := g.spec != nil && !isOurs
		isOutdated := j.term != nil && j.term.Token != key.Created
		if isLost || isOutdated {
			j.stop()
		}
		if isOurs && j.term == nil {
			g.Log.Info("this director is the leader", "of", name, "token", key.Created)
			j.begin(key.Created)
		}
	}
}

func (g *Group) readLeader(name string, e etcd.Entry) {
	if isDeletion(e) {
		delete(g.leaders, name)
		return
	}
	g.leaders[name] = e
}

// writeLeaders takes free jobs, and gives up those that this director no longer wants or cannot do.
func (g *Group) writeLeaders(b *batch) {
	for name, j := range g.jobs {
		key, isTaken := g.leaders[name]
		isIdle := j.candidates == 0 && time.Since(j.idleSince) > g.spec.Lease
		isWanted := !isIdle && !g.isCutOff()
		mustResign := !isWanted || key.Created == j.resigned
		switch {
		case !isTaken && isWanted:
			b.add(etcd.Write{Key: leaderPath(name), Value: encode(g.Name), Lease: g.lease, If: ifAbsent()}, nil)
		case key.Lease == g.lease && mustResign:
			j.stop()
			j.resigned = key.Created
			b.add(etcd.Write{Key: leaderPath(name), If: &key.Revision}, nil)
		case isIdle:
			delete(g.jobs, name)
		}
	}
}

func leaderPath(job string) string { return "leaders/" + job }

// leaderName returns the director in a key below leaders/, or "" if the key is invalid.
func leaderName(key etcd.Entry) string {
	var name string
	json.Unmarshal(key.Value, &name)
	return textfmt.OneLine(name)
}
