package model

import (
	"slices"
	"testing"
	"time"
)

func TestPrecedenceAndWhatEachResumeLeaves(t *testing.T) {
	all := drainedBy("window backup", "policy deploy", "operator", "policy", "source")
	for name, c := range map[string]struct {
		set  AdminStateSet
		want owners
	}{
		"no resume":      {all, owners{"policy", "operator", "policy deploy", "source", "window backup"}},
		"policy":         {all.ResumedByPolicy(), owners{"operator", "policy deploy", "source", "window backup"}},
		"policy twice":   {all.ResumedByPolicy().ResumedByPolicy(), owners{"policy deploy", "source", "window backup"}},
		"operator":       {all.ResumedByOperator(), owners{"source", "window backup"}},
		"operator twice": {all.ResumedByOperator().ResumedByOperator(), owners{"window backup"}},
	} {
		if got := ownersOf(c.set); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

type owners = []Owner

// drainedBy returns the set after each owner has begun a drain, in that order.
func drainedBy(all ...Owner) (s AdminStateSet) {
	for _, owner := range all {
		s = s.With(AdminState{Kind: AdminDrain, Owner: owner})
	}
	return s
}

func ownersOf(s AdminStateSet) (all owners) {
	for _, m := range s {
		all = append(all, m.Owner)
	}
	return all
}

func TestOrderOfOwners(t *testing.T) {
	for name, c := range map[string]struct {
		set  AdminStateSet
		want owners
	}{
		"the newest command is first": {drainedBy("operator", "remedy"), owners{"remedy", "operator"}},
		"an owner has one mark":       {drainedBy("operator", "policy", "operator"), owners{"operator", "policy"}},
		"a name makes another owner":  {drainedBy("operator", "operator roll"), owners{"operator roll", "operator"}},
		"a source follows commands":   {drainedBy("operator", "source"), owners{"operator", "source"}},
		"Serf follows commands":       {drainedBy("operator", "serf"), owners{"operator", "serf"}},
		"a source precedes windows":   {drainedBy("window a", "source"), owners{"source", "window a"}},
		"windows are last, oldest wins": {
			drainedBy("source", "window a", "window b"), owners{"source", "window a", "window b"},
		},
		"a mark without a kind ends": {
			drainedBy("operator", "policy").With(AdminState{Owner: "policy"}), owners{"operator"},
		},
		"an owner cannot end another's": {drainedBy("operator").With(AdminState{Owner: "policy"}), owners{"operator"}},

		"the operator resumes Serf and named owners": {
			drainedBy("serf", "operator roll", "remedy").ResumedByOperator(), nil,
		},
		"the operator cannot end a window": {drainedBy("window a").ResumedByOperator(), owners{"window a"}},
		"the policy resumes its remedies too": {
			drainedBy("remedy", "operator", "policy").ResumedByPolicy(), owners{"operator"},
		},
		"the policy resumes a source last": {
			drainedBy("source", "policy deploy").ResumedByPolicy(), owners{"policy deploy"},
		},
		"the policy cannot end a window": {drainedBy("window").ResumedByPolicy(), owners{"window"}},
	} {
		if got := ownersOf(c.set); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestADrainedServerStaysDrainedWhileAnyOwnerHasIt(t *testing.T) {
	out := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		set  AdminStateSet
		want time.Time
	}{
		"a second owner takes effect": {drainedBy("policy").Drained(out).With(drainedBy("operator")[0]), out},
		"a second owner waits": {
			drainedBy("operator").Drained(out).With(drainedBy("window a")[0]).ResumedByOperator(), out,
		},
		"the same owner drains again": {drainedBy("operator").Drained(out).With(drainedBy("operator")[0]), out},
		"the first owner resumes":     {drainedBy("operator", "policy").Drained(out).ResumedByPolicy(), out},
		"a new drain after a resume": {
			drainedBy("operator").Drained(out).ResumedByOperator().With(drainedBy("policy")[0]), time.Time{},
		},
		"another director's time": {drainedBy("policy").With(drainedBy("operator").Drained(out)[0]), time.Time{}},
	} {
		if got := c.set.InEffect(); got.Kind == "" || !got.Out.Equal(c.want) {
			t.Errorf("%s: got %+v, want a mark that is out since %v", name, got, c.want)
		}
	}
}

func TestLookups(t *testing.T) {
	for _, c := range []struct {
		set            AdminStateSet
		first, ofNamed Owner
		others         owners
	}{
		{nil, "", "", nil},
		{drainedBy("policy"), "policy", "", nil},
		{drainedBy("policy deploy", "policy"), "policy", "policy deploy", owners{"policy deploy"}},
	} {
		all := ownersOf(c.set)

		if got := c.set.InEffect().Owner; got != c.first {
			t.Errorf("%q: the mark in effect belongs to %q, want %q", all, got, c.first)
		}
		if got := c.set.Of("policy deploy").Owner; got != c.ofNamed {
			t.Errorf("%q: the mark of the named owner belongs to %q, want %q", all, got, c.ofNamed)
		}
		if got := ownersOf(c.set.Others()); !slices.Equal(got, c.others) {
			t.Errorf("%q: the other marks belong to %q, want %q", all, got, c.others)
		}
	}
}

func TestASetNeverChanges(t *testing.T) {
	s := drainedBy("source", "operator", "policy")
	before := slices.Clone(s)
	s.With(AdminState{Kind: AdminMaintenance, Owner: "operator"})
	s.Drained(time.Unix(1000, 0))
	s.ResumedByPolicy()
	s.ResumedByOperator()
	if !slices.Equal(s, before) {
		t.Errorf("got %+v, want %+v", s, before)
	}
}

func TestAResumptionSelectsTheMarksThatEnd(t *testing.T) {
	withOwn := drainedBy("policy deploy", "operator", "policy")
	withoutOwn := drainedBy("policy deploy", "operator")
	for _, tt := range []struct {
		name       string
		set        AdminStateSet
		resumption Resumption
		want       owners
	}{
		{"one owner", withOwn, Resumption{Owner: "policy deploy"}, owners{"policy", "operator"}},
		{"an owner without a mark", withoutOwn, Resumption{Owner: "policy"}, owners{"operator", "policy deploy"}},
		{"all commands", withOwn, Resumption{All: true}, nil},
		{"its own mark", withOwn, Resumption{OwnOnly: true}, owners{"operator", "policy deploy"}},
		{"its own, but it has none", withoutOwn, Resumption{OwnOnly: true}, owners{"operator", "policy deploy"}},
		{"by default its own mark", withOwn, Resumption{}, owners{"operator", "policy deploy"}},
		{"or else that of an operator", withoutOwn, Resumption{}, owners{"policy deploy"}},
	} {
		got := ownersOf(tt.set.Resumed(tt.resumption))

		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestASingleMarkHasNoOthers(t *testing.T) {
	got := drainedBy("operator").Others()

	if got != nil {
		t.Errorf("got %#v, want nil", got)
	}
}
