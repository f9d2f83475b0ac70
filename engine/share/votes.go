package share

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// buckets is the number of keys over which the votes of a director are spread.
const buckets = 256

// votes has the targets of this director and the ballots of all.
type votes struct {
	buckets [buckets]bucket
	ballots map[string]*[buckets]ballot // by director
	turn    uint8                       // the bucket that is written next

	weightTurn   uint8 // the same for buckets in which only weights have changed
	weightBudget budget
}

type bucket struct {
	targets   []*Target // by id
	sent      []byte    // the ballot of this director in etcd
	unsent    bool      // it may be another one now
	reweighed bool      // it differs in weights, which can wait
	uncounted bool
}

// A Voter casts the votes of one policy, and gets its verdicts.
type Voter struct {
	*Group
	ready   signal
	changed []*Target
}

// A Target is a check of an address that directors vote on.
type Target struct {
	Owner any

	voter   *Voter
	id      uint64
	host    netip.Addr
	own     *Vote
	verdict Verdict
	reach   Reach
	queued  bool // it is in Voter.changed

	standing    Standing
	fingerprint string
}

// A Verdict is what the votes on a target come to.
type Verdict struct {
	Vote     *Vote // that stands for all; nil: each director decides for itself
	Observer bool  // this director is one of those that vote
	Spared   bool  // it need not run the check
}

// NewVoter returns a voter without targets.
func (g *Group) NewVoter() *Voter { return &Voter{Group: g, ready: make(signal, 1)} }

// Add adds a target at a host. Its id is the same on all directors, see [Hash]; its verdict begins as the
// zero Verdict.
func (v *Voter) Add(id uint64, host netip.Addr, owner any) *Target {
	return v.AddWithFingerprint(id, "", host, owner)
}

// AddWithFingerprint is Add for a check with code or secrets. Only the votes of directors with the same
// fingerprint count, and those of 0.2.0, which has none. The fingerprint is not revealed to etcd.
func (v *Voter) AddWithFingerprint(id uint64, fingerprint string, host netip.Addr, owner any) *Target {
	t := &Target{Owner: owner, voter: v, id: id, fingerprint: fingerprint, host: host}
	v.locked(func() {
		b := t.bucket()
		at, _ := slices.BinarySearchFunc(b.targets, id, func(t *Target, id uint64) int { return cmp.Compare(t.id, id) })
		b.targets, b.uncounted = slices.Insert(b.targets, at, t), true
	})
	v.toCount.raise()
	return t
}

// Ready returns a channel that receives when verdicts have changed. That of a nil Voter never does.
func (v *Voter) Ready() <-chan struct{} {
	if v == nil {
		return nil
	}
	return v.ready
}

// Changed returns the targets with new verdicts. Some may have been removed.
func (v *Voter) Changed() (all []*Target) {
	v.locked(func() {
		all, v.changed = v.changed, nil
		for _, t := range all {
			t.queued = false
		}
	})
	return all
}

func bucketOf(id uint64) int { return int(id >> 56) }

func (t *Target) bucket() *bucket { return &t.voter.buckets[bucketOf(t.id)] }

// ID returns the id with which it was added.
func (t *Target) ID() uint64 { return t.id }

// Fingerprint returns the fingerprint with which it was added.
func (t *Target) Fingerprint() string { return t.fingerprint }

// Verdict returns the present verdict.
func (t *Target) Verdict() (v Verdict) {
	t.voter.locked(func() { v = t.verdict })
	return v
}

// Cast says what this director has found last. The vote must not change afterwards; nil is none.
func (t *Target) Cast(vote *Vote, reach Reach) {
	g := t.voter.Group
	g.locked(func() {
		if !vote.equal(t.own) && t.verdict.Observer {
			if vote.differsOnlyInWeight(t.own) {
				t.bucket().reweighed = true
			} else {
				t.bucket().unsent = true
			}
			g.toWrite.raise()
		}
		g.silence.move(t.host, t.reach, reach)
		t.own, t.reach = vote, reach
	})
}

// Remove ends the target, and withdraws its vote.
func (t *Target) Remove() {
	t.Cast(nil, Untested)
	t.SetStanding(Unchecked)
	t.voter.locked(func() {
		b := t.bucket()
		b.targets = slices.DeleteFunc(b.targets, func(o *Target) bool { return o == t })
	})
}

// withdrawAll drops the votes of this director. It may have been stopped, so only new results count.
func (g *Group) withdrawAll() {
	for i := range g.buckets {
		for _, t := range g.buckets[i].targets {
			t.own = nil
		}
	}
	g.recountAll()
}

// resendAll has the ballots of this director compared with those that were read.
func (g *Group) resendAll() {
	for i := range g.buckets {
		b := &g.buckets[i]
		b.sent, b.unsent = nil, true
		if g.joined != 0 {
			b.sent = g.ballotOf(g.Name, i).text()
		}
	}
	g.recountAll()
}

func (b ballot) text() []byte {
	if len(b) == 0 {
		return nil
	}
	return encode(b)
}

func (g *Group) ballotOf(director string, bucket int) ballot {
	if all := g.ballots[director]; all != nil {
		return all[bucket]
	}
	return nil
}

func (g *Group) readBallot(key string, text []byte) {
	name, number, _ := strings.Cut(key, "/")
	i, err := strconv.ParseUint(number, 16, 8)
	if _, known := g.directors[name]; err != nil || !known {
		return
	}
	if g.ballots[name] == nil {
		g.ballots[name] = new([buckets]ballot)
	}
	g.ballots[name][i], g.buckets[i].uncounted = parseBallot(text), true
	g.toCount.raise()
}
