package reload

import (
	"strings"

	"luavs/engine/model/problem"
)

// expectWarning checks that the problems of the policy's code contain a text, or that there are none if it is empty.
func (p *editedPolicy) expectWarning(want string) {
	p.t.Helper()
	got := ""
	for _, problem := range p.status().Reported {
		got += string(problem.Name) + ": " + problem.Evidence + "\n"
	}
	isUnexpected := want == "" && got != ""
	if isUnexpected || !strings.Contains(got, want) {
		p.t.Errorf("got the problems %q, want %q", got, want)
	}
}

// expectLeftOut checks whether the server b is drained, and that its warning contains a text or does not exist.
func (p *editedPolicy) expectLeftOut(wantDrained bool, want string) {
	p.t.Helper()
	got, isDrained := "", false
	for _, policy := range p.status().Policies {
		for _, s := range policy.Services {
			for _, srv := range s.Servers {
				isDrained = isDrained || srv.Name == "b" && srv.AdminState != nil
			}
			got += strings.Join(problem.EvidenceOf(s.Open, problem.ServerLeftOut), "\n")
		}
	}
	expect(p.t, "b is drained", isDrained, wantDrained)
	isUnexpected := want == "" && got != ""
	if isUnexpected || !strings.Contains(got, want) {
		p.t.Errorf("got the warning %q, want %q", got, want)
	}
}
