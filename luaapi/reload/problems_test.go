package reload

import (
	"testing"
	"time"

	"luavs/engine/model/problem"
)

func TestEachRejectedPolicyIsAProblem(t *testing.T) {
	const common = "require 'lib.common'\n"
	s := setup{files: files{"a.lua": common + service(1, 1), "b.lua": common + service(2, 1), "lib/common.lua": ""}}
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.write("lib/common.lua", syntaxError)

		b.awaitProblems("common.lua", "common.lua")
		problems := b.problemsAt(time.Now())
		expectProblems(t, problems, problem.PolicyRejected, problem.PolicyRejected)
		if problems[0].Key() == problems[1].Key() {
			t.Errorf("got %+v, want different keys, so that neither hides the other", problems)
		}
	})
}
