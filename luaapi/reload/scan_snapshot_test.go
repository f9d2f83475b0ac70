package reload

import "testing"

func TestWithoutAWatchOnlyARequestReadsFiles(t *testing.T) {
	inv := newInventory(`{"a": [1, 1]}`)
	unwatched := setup{
		files: files{
			"web.lua":      `require "lib.more" ` + inv.policy(""),
			"lib/more.lua": service(2, 1),
			"c.lua":        service(3, 1),
		},
		configure: func(s *Set) {
			inv.connect(s)
			s.IgnoreChanges()
		},
	}
	unwatched.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1 3=1")

		b.write("lib/more.lua", service(2, 2))
		b.remove("c.lua")
		b.write("d.lua", service(3, 2))
		inv.set(`{"a": [1, 2]}`)
		b.expectTableAfter(2*pollInterval, "1=2 2=1 3=1")

		b.reload()
		b.awaitTable("1=2 2=2 3=2")

		// Not even the repair of a rejected file is read.
		b.write("lib/more.lua", syntaxError)
		expectError(t, b.set.Reload(t.Context()), "more.lua:1")
		b.write("lib/more.lua", service(2, 3))
		expectError(t, b.reloadChanged(), "more.lua:1")

		b.reload()
		b.awaitTable("1=2 2=3 3=2")
	})
}
