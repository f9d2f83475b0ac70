package override

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
)

func TestTheLastCommandIsInEffectEverywhere(t *testing.T) {
	for _, owners := range [][]model.Owner{{deploy, operator}, {operator, deploy}} {
		withPair(t, func(a, b *director) {
			// The clock of the first director is ahead.
			a.service.lastStamp = time.Now().Add(time.Hour).UnixMicro()
			a.drain(owners[0])
			b.update()
			b.drain(owners[1])
			settle(a, b)

			for _, d := range []*director{a, b, a.join(bothServers)} {
				if got := d.service.AdminStates(web1, nil); len(got) != 2 || got.InEffect().Owner != owners[1] {
					d.Errorf("got %+v, want the mark of %s in effect, and one more", got, owners[1])
				}
			}
			b.service.End(Key{web1, AdminStates, deploy}, Author{})
			expectCommands("drain by operator", a, b)
		})
	}
}

func TestACommandArrivesAlthoughItsDirectorHasRemovedTheServer(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.putOneOfEach()
		a.declare(onlyWeb2)
		expectCommands("add by operator", a)
		expectCommands(oneOfEach, b)

		a.declare(bothServers)
		expectCommands(oneOfEach, a, b)
	})
}

func TestACommandEndsWhenTheLastDirectorHasRemovedItsServer(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.drain(deploy)
		away := a.join(bothServers)
		a.declare(onlyWeb2)
		settle(a, b)
		b.declare(onlyWeb2)

		a.restart()
		a.declare(bothServers)
		expectCommands("", a, b, away)
	})
}

func TestChangesWithoutShareArePassedOn(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.store.Share(nil)
		a.putOneOfEach()
		a.restart()
		expectCommands(oneOfEach, a, b)

		a.store.Share(nil)
		for _, r := range a.service.Saved().Records {
			a.service.End(KeyOf(r), Author{})
		}
		a.restart()
		expectCommands("", a, b)

		a.store.Share(nil)
		a.putOneOfEach()
		a.restart()
		expectCommands(oneOfEach, a, b)
	})
}

func TestWhatAnEarlierVersionHasEndedStaysEnded(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.putOneOfEach()
		settle(a, b)

		// This is what the migration derives from the state of a release that saved no commands.
		weight := &Record{Server: web1, Override: model.Override{Do: DoWeight, Weight: 5, Declared: 1, Stamp: 1}}
		a.start(&model.SavedService{Commands: &model.SavedOverrides{Records: []*Record{weight}}})
		expectCommands("weight by operator", a, b)
	})
}

func TestAResumeWithoutShareEndsOnlyWhatItsDirectorHadSeen(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.drain(operator)
		settle(a, b)
		a.store.Share(nil)
		b.put(web1, model.Override{Do: DoMaintenance, Owner: operator})
		a.service.End(Key{web1, AdminStates, operator}, Author{})

		a.store.Share(a)
		expectCommands("maintenance by operator", a, b)
	})
}

func TestRemovingAServerWithoutShareEndsNothingElsewhere(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.drain(operator)
		a.store.Share(nil)
		a.declare(onlyWeb2)

		a.store.Share(a)
		settle(a, b)
		expectCommands("drain by operator", b)
	})
}

func TestAWeightHoldsOnlyWhereTheSameOneIsDeclared(t *testing.T) {
	withPair(t, func(a, b *director) {
		b.declare("1=2")
		a.put(web1, model.Override{Do: DoWeight, Owner: operator, Weight: 5, Declared: 1})

		expectCommands("", b)
		if !slices.Equal(b.causes, []Cause{Ignored}) {
			b.Errorf("got the changes %v, want to hear once that the weight is ignored", b.causes)
		}
		b.declare(bothServers)
		expectCommands("weight by operator", a, b)
	})
}

func TestAResetEndsAWeightThatAppliesOnlyElsewhere(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.put(web1, model.Override{Do: DoWeight, Owner: operator, Weight: 5, Declared: 1})
		b.declare("1=2")

		b.service.End(Key{Server: web1, Setting: Weight}, Author{Owner: operator})

		expectCommands("", a, b)
	})
}

func TestOnlyAPolicysWeightThatKeepsClientsMayWait(t *testing.T) {
	const policy = model.OwnerPolicy
	withPair(t, func(a, _ *director) {
		for _, step := range []struct {
			weight  int
			owner   model.Owner
			mayWait bool
		}{{5, policy, true}, {6, operator, false}, {0, policy, false}, {3, policy, false}, {4, policy, true}} {
			a.batched = 0
			a.put(web1, model.Override{Do: DoWeight, Owner: step.owner, Weight: step.weight, Declared: 1})
			if (a.batched > 0) != step.mayWait {
				a.Errorf("%+v: %d writes may wait", step, a.batched)
			}
		}
	})
}

func TestAnExpiryDoesNotEndALaterCommand(t *testing.T) {
	withPair(t, func(a, b *director) {
		a.put(web1, model.Override{Do: DoDrain, Owner: deploy, For: time.Minute})
		a.put(web1, model.Override{Do: DoWeight, Declared: 1, For: time.Minute})
		settle(a, b)
		b.drain(deploy)

		time.Sleep(time.Until(a.service.NextUpdate()))
		expectCommands("drain by operator deploy", a, b)
	})
}

func TestOnlyAnOperatorsMarkWaitsForAnAbsentServer(t *testing.T) {
	for _, tt := range []struct {
		after      time.Duration
		name, want string
	}{
		{maxAbsence - time.Second, "web1", "drain by operator"},
		{maxAbsence, "web1", ""},
		{time.Second, "another", ""},
	} {
		withPair(t, func(a, _ *director) {
			a.drain(operator)
			a.drain(model.OwnerPolicy)
			a.service.BeginAbsence(web1, model.Absence{Name: "web1", Since: time.Now()})
			a.declare(onlyWeb2)
			time.Sleep(tt.after)
			a.restart()
			a.update()

			a.service.EndAbsence(web1, tt.name)
			a.declare(bothServers)
			expectCommands(tt.want, a, a.join(bothServers))
		})
	}
}

func TestTheMessagesOfEarlierVersionsAreFollowed(t *testing.T) {
	withPair(t, func(a, b *director) {
		for _, step := range []struct{ setting, text, want string }{
			{"mark/operator deploy", `{"do":"drain","by":"root on old"}`, "drain by operator deploy"},
			{"mark/operator deploy", `{"do":"ended"}`, "drain by operator deploy"},
			{"mark/operator deploy", `{"do":""}`, ""},
			{"mark/source", `{"do":"drain"}`, ""},
			{"weight", `{"do":"weight","by":"the policy on old","declared":1}`, "weight by policy"},
		} {
			a.writeRaw(step.setting, step.text)
			expectCommands(step.want, a, b)
		}
	})
}

func TestDrainedReportsOnlyWhatWasMergedAndHasFinished(t *testing.T) {
	always := func(netip.AddrPort) bool { return true }
	never := func(netip.AddrPort) bool { return false }
	withPair(t, func(a, b *director) {
		a.drain(deploy)
		b.servers[0].SetAdminState(model.AdminState{Kind: model.AdminDrain})
		if got := b.service.Drained(b.servers, always); got[web1.String()] != 0 {
			a.Errorf("before the command has arrived: %v", got)
		}
		b.update()
		if got := b.service.Drained(b.servers, never); len(got) > 0 {
			a.Errorf("during the drain: %v", got)
		}
		for _, d := range []*director{b, a.join(onlyWeb2)} {
			if got := d.service.Drained(d.servers, always); !maps.Equal(got, a.Revisions("")) {
				a.Errorf("got %v, want %v", got, a.Revisions(""))
			}
		}
	})
}
