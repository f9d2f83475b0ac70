package replica

import (
	"maps"
	"slices"
	"testing"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/tabletest"
)

var (
	web1   = tabletest.RIP(1)
	deploy = model.OwnerOperator.Named("deploy")
)

// settle has the directors sync until they agree, and fails if they continue to write.
func settle(t *testing.T, all ...*director) (misfits []error) {
	t.Helper()
	const rounds = 4
	var before int64
	for range rounds {
		before = all[0].writes
		for _, d := range all {
			misfits = append(misfits, d.replica.Sync()...)
		}
	}
	if all[0].writes != before {
		t.Error("the directors keep writing")
	}
	return misfits
}

func expectOwners(t *testing.T, want string, all ...*director) {
	t.Helper()
	settle(t, all...)
	for _, d := range all {
		if got := d.owners(); got != want {
			t.Errorf("on %s the server is kept out by %q, want %q", d.replica.director, got, want)
		}
	}
}

func pair() (a, b *director) {
	e := newEtcd()
	return e.join("a", "1=1"), e.join("b", "1=1")
}

func TestOwnersDoNotReplaceEachOther(t *testing.T) {
	a, b := pair()
	a.mark(model.MarkDrain, deploy)
	b.mark(model.MarkMaintenance, model.OwnerOperator)
	expectOwners(t, "operator, operator deploy", a, b)
	b.mark("", deploy)
	expectOwners(t, "operator", a, b)
	if want := []string{"resume by root"}; !slices.Equal(a.notes, want) {
		t.Errorf("the event history has %q, want %q", a.notes, want)
	}
}

func TestMarksOfWindowsAndSourcesStayOnTheirDirector(t *testing.T) {
	a, b := pair()
	a.mark(model.MarkMaintenance, model.OwnerWindow.Named("patching"))
	a.mark(model.MarkDrain, model.OwnerSource)
	settle(t, a, b)
	if b.owners() != "" {
		t.Errorf("the other director has marks of %s", b.owners())
	}
}

func TestWhatWasSetBeforeTheClusterIsOffered(t *testing.T) {
	a, b := pair()
	a.SetMarks(web1, marks.Set{{Kind: model.MarkDrain, Owner: deploy}})
	a.SetWeight(web1, 5)
	expectOwners(t, "operator deploy", a, b)
	if got := b.servers[0].Weight(); got != 5 {
		t.Errorf("weight %d, want 5", got)
	}
}

func TestAWeightHoldsOnlyWhereTheSameOneIsDeclared(t *testing.T) {
	a, b := pair()
	other := a.join("c", "1=2")
	a.SetWeight(web1, 5)
	a.replica.Publish(web1, Weight, nil, "root", "")
	misfits := settle(t, a, b, other)
	if b.servers[0].Weight() != 5 || other.servers[0].Weight() != 2 || len(misfits) != 1 {
		t.Errorf("weights %d and %d, with the errors %v", b.servers[0].Weight(), other.servers[0].Weight(), misfits)
	}
}

func TestOnlyAPolicysWeightThatKeepsClientsMayWait(t *testing.T) {
	a, _ := pair()
	for _, step := range []struct {
		weight  int
		by      string
		delayed bool
	}{{5, "", true}, {6, "root", false}, {0, "", false}, {3, "", false}, {4, "", true}} {
		a.delayed = 0
		a.SetWeight(web1, step.weight)
		a.replica.Publish(web1, Weight, nil, step.by, "")
		if (a.delayed > 0) != step.delayed {
			t.Errorf("%+v: %d writes may wait", step, a.delayed)
		}
	}
}

func TestAnAddedServerComesAndGoes(t *testing.T) {
	a, b := pair()
	added := model.Member{Addr: tabletest.RIP(9), Name: "web9", Weight: 3, Mark: model.MarkDrain}
	a.Add(added)
	a.replica.Publish(added.Addr, Membership, nil, "", "")
	settle(t, a, b)
	if b.added[added.Addr] != added {
		t.Errorf("the other director has %+v", b.added)
	}
	a.Remove(added.Addr)
	a.replica.Publish(added.Addr, Membership, nil, "root", "")
	settle(t, a, b)
	if want := []string{"add by the policy on a", "remove by root"}; len(b.servers) != 1 || !slices.Equal(b.notes, want) {
		t.Errorf("%d servers are left, and the event history has %q", len(b.servers), b.notes)
	}
}

func TestAMarkLastsUntilTheLastDirectorHasRemovedItsServer(t *testing.T) {
	a, b := pair()
	a.mark(model.MarkDrain, deploy)
	settle(t, a, b)
	a.Remove(web1)
	settle(t, a, b)
	expectOwners(t, "operator deploy", b, a.join("c", "1=1"))

	a, b = pair()
	a.mark(model.MarkDrain, deploy)
	settle(t, a, b)
	a.Remove(web1)
	b.Remove(web1)
	settle(t, a, b)
	expectOwners(t, "", a.join("c", "1=1"))
}

func TestAMarkWaitsForAnAbsentServerUntilItIsRetracted(t *testing.T) {
	a := newEtcd().join("a", "1=1")
	a.mark(model.MarkDrain, deploy)
	m := a.marks[web1][0]
	a.Remove(web1)
	a.absent = []model.Absent{{Addr: web1, Mark: m}}
	settle(t, a)
	b := a.join("b", "1=1")
	expectOwners(t, "operator deploy", b)
	a.replica.Retract(web1, m)
	expectOwners(t, "", b)
}

func TestAnExpiryDoesNotEndALaterCommand(t *testing.T) {
	a, b := pair()
	a.mark(model.MarkDrain, deploy)
	settle(t, a, b)
	b.mark(model.MarkMaintenance, deploy)
	before := a.marks[web1]
	a.SetMarks(web1, nil)
	a.replica.PublishExpiry(web1, before[0], before, "expired")
	expectOwners(t, "operator deploy", a, b)
}

func TestTheCommandsOfAnOldDirectorAreAdopted(t *testing.T) {
	a, b := pair()
	summary := slot{a.replica, web1, Marks}.key()
	a.Put(summary, []byte(`{"do":"maintenance","by":"root on old"}`), 0)
	expectOwners(t, "operator", a, b)
	a.Put(summary, []byte(`{"do":"","by":"root on old"}`), pastCommandTTL)
	expectOwners(t, "", a, b)
}

func TestDrainedClaimsOnlyWhatWasSyncedAndIsOut(t *testing.T) {
	a, b := pair()
	without := a.join("c", "")
	a.mark(model.MarkDrain, deploy)
	if got := b.replica.Drained(nil); len(got) > 0 {
		t.Errorf("before the command has arrived: %v", got)
	}
	settle(t, a, b, without)
	if got := b.replica.Drained(&tabletest.Table("1 rr: 1=0")[0]); len(got) > 0 {
		t.Errorf("while the kernel has the server: %v", got)
	}
	for _, d := range []*director{b, without} {
		if got := d.replica.Drained(nil); !maps.Equal(got, a.Revisions("")) {
			t.Errorf("%s reports %v, want %v", d.replica.director, got, a.Revisions(""))
		}
	}
}
