package reload

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"luavs/checks/checktest"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// openAt polls, and returns the problems that the set would have at a time.
func (d *testbed) openAt(now time.Time) []model.Problem {
	d.inRun(func(context.Context) error {
		d.set.pollFacts()
		return nil
	})
	return d.set.OpenProblems(now)
}

func expectProblems(t testing.TB, all []model.Problem, want ...model.ProblemName) {
	t.Helper()
	if !slices.EqualFunc(all, want, func(p model.Problem, name model.ProblemName) bool { return p.Name == name }) {
		t.Errorf("the problems are %+v, want %v", all, want)
	}
}

func TestEachRejectedPolicyIsAProblem(t *testing.T) {
	const use = "require 'lib.common'\n"
	d := newTestbed(t, map[string]string{"p/a.lua": use + service(1, 1), "p/b.lua": use + service(2, 1), "p/lib/common.lua": ""}, "p")
	d.write("p/lib/common.lua", "x =")
	d.problemsAre("common.lua", "common.lua")
	all := d.openAt(time.Now())
	expectProblems(t, all, model.ProblemPolicyRejected, model.ProblemPolicyRejected)
	if all[0].Key() == all[1].Key() {
		t.Errorf("one hides the other: %+v", all)
	}
}

func TestAClientCertificateExpires(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	path := checktest.NewAuthority(t).Issue(t, t.TempDir(), "client", checktest.CertificateFor("a", now, now.Add(90*day)), false)
	policy := fmt.Sprintf(`virtual_server "10.0.0.1:80" { check = check.https { certificate = %q, key = %q } }`, path+".crt", path+".key")
	d := newTestbed(t, map[string]string{"a.lua": policy}, "a.lua")
	expectProblems(t, d.openAt(now.Add(75*day)))
	expectProblems(t, d.openAt(now.Add(77*day)), model.ProblemCertificateExpiring)
}

func TestAClusterReportsItsProblems(t *testing.T) {
	onSite(t, 3, sharedWeb, func(s *site) {
		problemsOf := func(d *director) []model.Problem {
			return outlook.DirectorProblems(status.Status{Policies: []status.PolicyStatus{{}}, Share: d.group.Status()})
		}
		s.answer("0:[1-5]", "timeout")
		s.only(20*time.Second, allSix)
		expectProblems(s, problemsOf(s.lb[0]), model.ProblemClusterDisagrees, model.ProblemCutOff)
		expectProblems(s, problemsOf(s.lb[1]), model.ProblemClusterDisagrees)
		s.answer("*", "")
		s.etcd.Cut("0", true)
		s.only(30*time.Second, allSix)
		expectProblems(s, problemsOf(s.lb[0]), model.ProblemClusterUnreachable)
		expectProblems(s, problemsOf(s.lb[1]), model.ProblemDirectorGone)
	})
}
