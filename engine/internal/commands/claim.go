package commands

import (
	"encoding/json"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/engine/share"
)

// A roll claims the virtual server that it rolls, and no other roll may then drain there. It does not claim the other
// virtual servers of its machines, so rolls of different machines can share those. A claim has no effect on any server.

// A ClaimVerb says what a roll does with its claim. It is also the verb of the order that "luavs roll" sends.
type ClaimVerb string

const (
	// DoClaim makes or renews a claim.
	DoClaim ClaimVerb = "claim"
	// DoUnclaim ends it as soon as the roll has no drain in the virtual server. For a roll without a claim it changes
	// nothing, and its refusal tells that roll that another one has the claim.
	DoUnclaim ClaimVerb = "unclaim"
)

// ClaimTime is how long a claim lasts unless it is renewed, so that nobody has to clean up after a killed roll.
const ClaimTime = 30 * time.Second

// claimRecordTime is how long the shared record is kept, which must cover the drain and update of a server.
const claimRecordTime = 7 * 24 * time.Hour

// claimName is the name of the shared record. It has no address, so no version takes it for the command of a server.
const claimName = "roll"

// A claim without an owner has ended. Its JSON form is sent to other directors.
type claim struct {
	Owner model.Owner `json:"owner,omitempty"`
	// EndsWithDrain is true if the claim needs no renewal, and lasts as long as its owner has a drain.
	EndsWithDrain bool `json:"ends_with_drain,omitempty"`
	since         time.Time
}

// Claim changes the claim of a roll, unless another roll has one. The group is nil if this director shares nothing.
func (b *Book) Claim(do ClaimVerb, owner model.Owner, group *share.Status) error {
	if err := b.checkUnclaimed(owner, group); err != nil {
		return err
	}
	switch {
	case do == DoClaim:
		b.claim = &claim{Owner: owner, since: time.Now()}
	case b.lastClaim().Owner != owner:
		return nil
	case b.drainOf(owner) != nil:
		b.claim = &claim{Owner: owner, EndsWithDrain: true}
	default:
		b.claim = &claim{}
	}
	if shared := b.shared(); shared != nil {
		shared.writeClaim(*b.claim)
	}
	return nil
}

func (b *Book) lastClaim() claim {
	if shared := b.shared(); shared != nil {
		return shared.readClaim()
	}
	if b.claim == nil {
		return claim{}
	}
	return *b.claim
}

// claimant returns the roll that has claimed the virtual server and may still be running, or "".
func (b *Book) claimant(group *share.Status) model.Owner {
	c := b.lastClaim()
	isRenewed := !c.EndsWithDrain && time.Since(c.since) < ClaimTime
	isOver := !isRenewed && b.drainOf(c.Owner) == nil
	isAbandoned := IsRollJob(c.Owner) && !isJobOfPresentDirector(c.Owner, group)
	if isOver || isAbandoned {
		return ""
	}
	return c.Owner
}

// drainOf returns the oldest drain of a roll, or nil.
func (b *Book) drainOf(roll model.Owner) *Record {
	for _, r := range activeRecords(b.records, Marks) {
		if m := markOf(r); m.Owner == roll && IsOfRoll(m) {
			return r
		}
	}
	return nil
}

// checkUnclaimed returns an error if a roll with another owner has a claim.
func (b *Book) checkUnclaimed(owner model.Owner, group *share.Status) error {
	rival := b.claimant(group)
	if rival == "" || rival == owner {
		return nil
	}
	if r := b.drainOf(rival); r != nil {
		return BlocksRolls(markOf(r), r.Server.String(), r.Server.Addr(), group)
	}
	return fmt.Errorf("%w is running in %s; wait until it has finished, or for %v if it was killed",
		ErrAnotherRoll, b.service, ClaimTime)
}

func (t *topic) claimKey() share.Key { return share.Key{Topic: t.name, Name: claimName} }

func (t *topic) writeClaim(c claim) {
	// A claim is plain data, which always encodes.
	text, _ := json.Marshal(c)
	t.records.Put(t.claimKey(), text, claimRecordTime)
}

// readClaim returns the zero claim if the record is missing or invalid.
func (t *topic) readClaim() claim {
	shared, _ := t.records.Get(t.claimKey())
	c := claim{since: shared.At}
	if err := json.Unmarshal(shared.Value, &c); err != nil {
		return claim{}
	}
	return c
}
