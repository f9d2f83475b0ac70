package override

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

func rollDrain(owner model.Owner) model.AdminState {
	return model.AdminState{Kind: model.AdminDrain, Owner: owner, Grace: time.Minute}
}

func bothDirectors() *cluster.Status {
	return &cluster.Status{Name: "b", Directors: []cluster.Director{{Name: "a"}, {Name: "b"}}}
}

func TestOnlyOneRollIsAdmitted(t *testing.T) {
	command, job := rollDrain("operator roll-1"), rollDrain("policy roll on b")
	script := model.AdminState{Kind: model.AdminDrain, Owner: "operator roll-out"}
	for _, tt := range []struct {
		first, second model.AdminState
		isAdmitted    bool
	}{
		{command, rollDrain("operator roll-2"), false},
		{command, job, false},
		{job, command, false},
		{rollDrain("policy roll on a"), job, false},
		{rollDrain("policy roll on gone"), job, true},
		{rollDrain("operator stopped-roll"), command, true},
		{command, command, true},
		{command, script, true},
		{script, job, true},
	} {
		withPair(t, func(a, b *director) {
			a.service.Put(OfAdminState(web1, tt.first))
			b.update()
			b.service.Lease(DoAcquire, tt.second.Owner, bothDirectors())

			if err := b.service.Admit(web2, tt.second, bothDirectors); (err == nil) != tt.isAdmitted {
				b.Errorf("%s beside %s: got the error %v", tt.second.Owner, tt.first.Owner, err)
			}
		})
	}
}

func TestOfTwoRollsThatBeginTogetherExactlyOneContinues(t *testing.T) {
	withPair(t, func(a, b *director) {
		onA, onB := rollDrain("policy roll on a"), rollDrain("policy roll on b")
		a.service.Put(OfAdminState(web1, onA))
		b.service.Put(OfAdminState(web1, onB))
		settle(a, b)

		errA, errB := a.service.Admit(web1, onA, bothDirectors), b.service.Admit(web1, onB, bothDirectors)
		if (errA == nil) == (errB == nil) {
			a.Errorf("got the errors %v and %v, want exactly one", errA, errB)
		}
	})
}

func TestRollsShareAnUnleasedVirtualServerButNoServer(t *testing.T) {
	for server, isAdmitted := range map[netip.AddrPort]bool{web1: false, web2: true} {
		withPair(t, func(a, b *director) {
			a.service.Put(OfAdminState(web1, rollDrain("operator roll-1")))
			b.update()

			err := b.service.Admit(server, rollDrain("operator roll-2"), bothDirectors)

			if (err == nil) != isAdmitted {
				b.Errorf("%v: got the error %v, want none: %v", server, err, isAdmitted)
			}
		})
	}
}
