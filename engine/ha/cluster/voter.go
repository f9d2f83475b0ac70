package cluster

import "net/netip"

// A Voter casts the votes of one policy, and gets its verdicts.
type Voter struct {
	*Group
	ready   signal
	changed []*Target
}

// A Target is a check of an address that directors vote on.
type Target struct {
	Owner any

	voter *Voter
	id    uint64
	host  netip.Addr

	// own and reach are from the last call of [Target.Cast].
	own      *Vote
	verdict  Verdict
	reach    Reach
	standing Standing

	// isQueued is true while the target is in the voter's list of changes.
	isQueued bool

	fingerprint string
}

// A Verdict is the result of the votes on a target.
type Verdict struct {
	// Vote is the one that stands for all. If it is nil, each director decides for itself.
	Vote *Vote

	// Observer is true if this director is one of those that vote.
	Observer bool

	// Spared is true if this director need not run the check.
	Spared bool
}

func (v Verdict) equal(other Verdict) bool {
	return v.Vote.equal(other.Vote) && v.Observer == other.Observer && v.Spared == other.Spared
}

// NewVoter returns a voter without targets.
func (g *Group) NewVoter() *Voter { return &Voter{Group: g, ready: make(signal, 1)} }

// Add adds a target at a host, with the zero Verdict. Its id must be the same on all directors; see [Hash].
func (v *Voter) Add(id uint64, host netip.Addr, owner any) *Target {
	return v.AddWithFingerprint(id, "", host, owner)
}

// AddWithFingerprint is Add for a check with code or secrets. Only the votes of directors with the same
// fingerprint count. The fingerprint is not revealed to etcd.
func (v *Voter) AddWithFingerprint(id uint64, fingerprint string, host netip.Addr, owner any) *Target {
	t := &Target{Owner: owner, voter: v, id: id, fingerprint: fingerprint, host: host}
	v.locked(func() { t.bucket().add(t) })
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
func (v *Voter) Changed() []*Target {
	v.mu.Lock()
	defer v.mu.Unlock()
	targets := v.changed
	v.changed = nil
	for _, t := range targets {
		t.isQueued = false
	}
	return targets
}

func (t *Target) bucket() *bucket { return &t.voter.buckets[bucketOf(t.id)] }

// ID returns the id with which it was added.
func (t *Target) ID() uint64 { return t.id }

// Fingerprint returns the fingerprint with which it was added.
func (t *Target) Fingerprint() string { return t.fingerprint }

// Verdict returns the present verdict.
func (t *Target) Verdict() Verdict {
	t.voter.mu.Lock()
	defer t.voter.mu.Unlock()
	return t.verdict
}

// HasVerdict implements [model.Votes].
func (t *Target) HasVerdict() bool { return t.Verdict().Vote != nil }

// Cast records the latest result of this director, or that it has none if vote is nil. The vote must not change
// afterwards.
func (t *Target) Cast(vote *Vote, reach Reach) {
	g := t.voter.Group
	g.mu.Lock()
	defer g.mu.Unlock()
	if t.verdict.Observer && !vote.equal(t.own) {
		if vote.differsOnlyInWeight(t.own) {
			t.bucket().hasNewWeights = true
		} else {
			t.bucket().isUnsent = true
		}
		g.toWrite.raise()
	}
	g.silence.move(t.host, t.reach, reach)
	t.own = vote
	t.reach = reach
}

// Remove removes the target, and withdraws its vote.
func (t *Target) Remove() {
	t.Cast(nil, Untested)
	t.SetStanding(Unchecked)
	t.voter.locked(func() { t.bucket().remove(t) })
}
