package reload

import (
	"fmt"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestCallbacksFollowChanges(t *testing.T) {
	var calls servertest.LogText
	observed := twoFiles
	observed.configure = func(s *Set) {
		s.OnChange(func() { fmt.Fprint(&calls, "change ") })
	}
	observed.simulate(t, func(t *testing.T, b *testbed) {
		calls.Take()
		for _, step := range []struct {
			name   string
			change func()
			want   string
		}{
			{"the same text", func() { b.write("a.lua", service(1, 1)) }, ""},
			{"a new version", func() { b.write("a.lua", service(1, 2)) }, "change "},
			{"a removal", func() { b.remove("b.lua") }, "change "},
			{"an error", func() { b.write("a.lua", syntaxError) }, "change "},
			{"a retry with the same error", func() { pass(retryAfter) }, ""},
		} {
			step.change()
			pass(2 * absenceGrace)

			expect(t, "calls after "+step.name, calls.Take(), step.want)
		}
	})
}
