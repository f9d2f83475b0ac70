package share

import (
	"context"
	"encoding/json"
	"time"

	"luavs/checks"
	"luavs/engine/share/etcd"
)

// A Term is a time in which this director runs a job, and no other does.
type Term struct {
	context.Context // ends with the term

	// Token is above that of all earlier terms. A director that was stopped may act once more after its
	// term: what it acts on should refuse a token below the highest that it has seen.
	Token int64
}

// job is a job that this director can run.
type job struct {
	candidates int
	idleSince  time.Time // when the last one withdrew
	term       *Term     // nil: it does not run it
	end        func()
	resigned   int64 // the token of a term that it has given up
}

func (g *Group) termOf(j *job) *Term {
	switch {
	case g.spec == nil && j.term == nil:
		j.begin(0)
	case g.spec != nil && !g.isMember():
		return nil
	}
	return j.term
}

func (j *job) begin(token int64) {
	j.term = &Term{Token: token}
	j.term.Context, j.end = context.WithCancel(context.Background())
}

func (j *job) stop() {
	if j.term != nil {
		j.end()
		j.term = nil
	}
}

// updateTerms follows the keys. Only a key on the present lease makes a leader, never the absence of others.
func (g *Group) updateTerms() {
	for name, j := range g.jobs {
		e := g.leaders[name]
		ours := g.isMember() && e.Lease == g.lease && e.Created != j.resigned
		if !ours && g.spec != nil || j.term != nil && j.term.Token != e.Created {
			j.stop()
		}
		if ours && j.term == nil {
			g.Log.Info("this director is the leader", "of", name, "token", e.Created)
			j.begin(e.Created)
		}
	}
}

// writeLeaders takes free jobs, and gives up those that this director no longer wants or cannot do.
func (g *Group) writeLeaders(b *batch) {
	for name, j := range g.jobs {
		e, taken := g.leaders[name]
		idle := j.candidates == 0 && time.Since(j.idleSince) > g.spec.Lease
		switch unwanted := idle || g.isCutOff(); {
		case !taken && !unwanted:
			b.add(etcd.Write{Key: "leaders/" + name, Value: encode(g.Name), Lease: g.lease, If: ifAbsent()}, nil)
		case e.Lease == g.lease && (unwanted || e.Created == j.resigned):
			j.stop()
			j.resigned = e.Created
			b.add(etcd.Write{Key: "leaders/" + name, If: &e.Revision}, nil)
		case idle:
			delete(g.jobs, name)
		}
	}
}

func leaderName(e etcd.Entry) (name string) {
	json.Unmarshal(e.Value, &name) // a free job has none
	return checks.OneLine(name)
}
