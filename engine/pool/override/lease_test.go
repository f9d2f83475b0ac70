package override

import (
	"errors"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

func TestALeaseKeepsOtherRollsOut(t *testing.T) {
	const first, second model.Owner = "operator roll-1", "operator roll-2"
	tests := []struct {
		name                    string
		holder, releaser, drain model.Owner
		age                     time.Duration
		isAdmitted              bool
	}{
		{name: "another command", holder: first, drain: second},
		{name: "a job", holder: first, drain: "policy roll on b"},
		{name: "a command beside a job", holder: "policy roll on a", drain: second},
		{name: "the same roll", holder: first, drain: first, isAdmitted: true},
		{name: "an operator", holder: first, drain: operator, isAdmitted: true},
		{name: "its director is gone", holder: "policy roll on gone", drain: second, isAdmitted: true},
		{name: "about to expire", holder: first, drain: second, age: LeaseTime - 1},
		{name: "expired", holder: first, drain: second, age: LeaseTime, isAdmitted: true},
		{name: "ended", holder: first, releaser: first, drain: second, isAdmitted: true},
		{name: "nobody else can end it", holder: first, releaser: second, drain: second},
	}
	for _, tt := range tests {
		for _, isShared := range []bool{true, false} {
			withPair(t, func(a, b *director) {
				if !isShared {
					a.service.store.Share(nil)
					b = a
				}
				a.service.Lease(DoAcquire, tt.holder, bothDirectors())
				if tt.releaser != "" {
					a.service.Lease(DoRelease, tt.releaser, bothDirectors())
				}
				time.Sleep(tt.age)

				err := b.service.Admit(web2, rollDrain(tt.drain), bothDirectors)

				if (err == nil) != tt.isAdmitted {
					b.Errorf("%s, shared: %v: got the error %v, want none: %v", tt.name, isShared, err, tt.isAdmitted)
				}
			})
		}
	}
}

func TestTheSharedLeaseIsThatOfRelease06(t *testing.T) {
	const holder model.Owner = "operator roll-1"
	key := cluster.Key{Topic: web.String(), Name: "roll"}
	for _, tt := range []struct {
		record           string
		last             LeaseVerb
		hasDrain, isHeld bool
	}{
		{record: `{"owner":"operator roll-1"}`, last: "claim", isHeld: true},
		{record: `{"owner":"operator roll-1","ends_with_drain":true}`, last: "unclaim", hasDrain: true, isHeld: true},
		{record: `{}`, last: "unclaim"},
	} {
		withPair(t, func(a, b *director) {
			a.service.Lease("claim", holder, bothDirectors())
			if tt.hasDrain {
				a.service.Put(OfAdminState(web1, rollDrain(holder)))
			}
			a.service.Lease(tt.last, holder, bothDirectors())
			if got := string(a.records[key].Value); got != tt.record {
				a.Errorf("got the record %s, want %s", got, tt.record)
			}

			a.Put(key, []byte(tt.record), time.Hour)
			b.update()
			err := b.service.Admit(web2, rollDrain("operator roll-2"), bothDirectors)
			if errors.Is(err, ErrAnotherRoll) != tt.isHeld {
				b.Errorf("%s: got the error %v, want a refusal: %v", tt.record, err, tt.isHeld)
			}
		})
	}
}

// An outdatedDirector has missed changes of the others, so its offers lose.
type outdatedDirector struct{ *director }

func (outdatedDirector) Offer(cluster.Key, []byte, time.Duration) {}

func TestAmendingALeftoverDoesNotUndoAResumeElsewhere(t *testing.T) {
	const job model.Owner = "policy roll on a"
	withPair(t, func(a, b *director) {
		a.service.Put(OfAdminState(web1, rollDrain(job)))
		settle(a, b)
		b.service.End(Key{web1, AdminStates, job}, Author{})
		a.store.Share(outdatedDirector{a})

		a.service.Amend(*a.service.Leftovers(job)[0])

		settle(a, b)
		expectCommands("", a, b)
	})
}

func TestALeaseIsNoCommand(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.service.Lease(DoAcquire, "operator roll-1", bothDirectors())

		expectCommands("", a, b)
	})
}

func TestADirectorThatSharesNothingHeedsOnlyItsOwnJob(t *testing.T) {
	blocks := map[model.Owner]bool{"policy roll": true, "policy roll on a": false, "policy rolls": false}
	for owner, want := range blocks {
		err := BlocksRolls(rollDrain(owner), "web1", web1.Addr(), nil)

		if (err != nil) != want {
			t.Errorf("%s: got the error %v, want one: %v", owner, err, want)
		}
	}
}

func TestALeaseEndsWithTheDrainOfItsRoll(t *testing.T) {
	const first, second model.Owner = "operator roll-1", "operator roll-2"
	for _, age := range []time.Duration{0, time.Hour} {
		withPair(t, func(a, b *director) {
			a.service.Lease(DoAcquire, first, bothDirectors())
			a.service.Put(OfAdminState(web1, rollDrain(first)))
			a.service.Lease(DoRelease, first, bothDirectors())
			time.Sleep(age)
			b.update()

			before := b.service.Admit(web2, rollDrain(second), bothDirectors)
			b.service.End(Key{web1, AdminStates, first}, Author{})
			after := b.service.Admit(web2, rollDrain(second), bothDirectors)

			if !errors.Is(before, ErrAnotherRoll) || after != nil {
				b.Errorf("after %v: got the errors %v and %v, want one only before the resume", age, before, after)
			}
		})
	}
}
