package model

import "testing"

func TestAMarkOverridesTheStateOfTheChecks(t *testing.T) {
	for kind, want := range map[AdminKind]State{
		"":               StateDown,
		AdminDrain:       StateDraining,
		AdminMaintenance: StateMaintenance,
	} {
		expect(t, "state with mark "+string(kind), AdminState{Kind: kind}.State(StateDown), want)
	}
}

func TestOnlyKindAndDeadlineChangeTheEffectOfAMark(t *testing.T) {
	drain := AdminState{Kind: AdminDrain}

	expect(t, "another reason", drain.SameEffect(AdminState{Kind: AdminDrain, Why: "deploy"}), true)
	expect(t, "another kind", drain.SameEffect(AdminState{Kind: AdminMaintenance}), false)
	expect(t, "another deadline", drain.SameEffect(AdminState{Kind: AdminDrain, Until: noon}), false)
}

func TestTheReasonOfAMarkMentionsFailingChecks(t *testing.T) {
	explained, unexplained := AdminState{Kind: AdminDrain, Why: "deploy"}, AdminState{Kind: AdminDrain}

	expect(t, "up", explained.Reason(StateUp, "ok"), "deploy")
	expect(t, "down", explained.Reason(StateDown, "refused"), "deploy; its checks say down: refused")
	expect(t, "no reason", unexplained.Reason(StateUp, "ok"), "no reason given")
	expect(t, "short form without a reason", unexplained.WhyText(), "drain")
}

func TestAnOwnerHasAKindAndAName(t *testing.T) {
	for _, tt := range []struct {
		owner, kind     Owner
		name            string
		derived, isRoll bool
	}{
		{owner: OwnerOperator, kind: OwnerOperator},
		{owner: OwnerOperator.Named("roll-1"), kind: OwnerOperator, name: "roll-1", isRoll: true},
		{owner: OwnerOperator.Named(StoppedRoll), kind: OwnerOperator, name: StoppedRoll},
		{owner: OwnerPolicy.Named("roll-1"), kind: OwnerPolicy, name: "roll-1"},
		{owner: OwnerPolicy.Named("old").Named("new"), kind: OwnerPolicy, name: "new"},
		{owner: OwnerSource, kind: OwnerSource, derived: true},
		{owner: (&Window{Name: "late night"}).Owner(), kind: OwnerWindow, name: "late night", derived: true},
	} {
		expect(t, "kind of "+string(tt.owner), tt.owner.Kind(), tt.kind)
		expect(t, "name of "+string(tt.owner), tt.owner.Name(), tt.name)
		expect(t, string(tt.owner)+" is derived", tt.owner.IsDerived(), tt.derived)
		expect(t, string(tt.owner)+" is a running roll", tt.owner.IsRunningRoll(), tt.isRoll)
	}
}

func TestMarksOfOldVersionsGetAnOwner(t *testing.T) {
	for by, want := range map[string]Owner{
		"":                 OwnerPolicy,
		ByPolicyOn + "lb1": OwnerPolicy,
		BySource:           OwnerSource,
		BySerf:             OwnerSerf,
		"root":             OwnerOperator,
	} {
		expect(t, "owner of a mark by "+by, OwnerBy(by), want)
	}
}

func TestTheOwnerOfTheMarkInEffectComesFirst(t *testing.T) {
	srv := &ServerView{}
	expect(t, "owners without a mark", srv.Owners(), nil)

	srv.AdminState = AdminState{Kind: AdminMaintenance, Owner: OwnerWindow}
	srv.OtherAdminStates = []AdminState{{Kind: AdminDrain, Owner: OwnerOperator}}
	expect(t, "owners", srv.Owners(), []Owner{OwnerWindow, OwnerOperator})
}
