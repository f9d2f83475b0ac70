package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

func (b *testbed) expectStoppedUpdates(want bool) {
	b.t.Helper()
	problems := strings.Join(b.set.Problems(), "\n")
	expect(b.t, "stopped updates in "+problems, strings.Contains(problems, "updates from data.follow have stopped"), want)
}

func TestTheLastGoodVersionFollowsItsDocument(t *testing.T) {
	servertest.Slow(t)
	inv := newInventory("")
	policy := inv.policy("") + " require 'lib.more' "
	for name, spoil := range map[string]func(*testbed){
		"a typo":              func(b *testbed) { b.write("web.lua", policy+syntaxError) },
		"a typo in a module":  func(b *testbed) { b.write("lib/more.lua", syntaxError) },
		"an empty file":       func(b *testbed) { b.write("web.lua", "") },
		"a conflict":          func(b *testbed) { b.write("web.lua", policy+service(9, 5)) },
		"a slow rejection":    func(b *testbed) { b.write("web.lua", takes(time.Second)+"error 'no'") },
		"a missing directory": func(b *testbed) { b.rename(".", "../moved") },
		"a faulty merge": func(b *testbed) {
			b.remove("web.lua")
			b.write("other.lua", policy+syntaxError)
		},
		"a typo and a restart": func(b *testbed) {
			b.write("web.lua", syntaxError)
			b.reboot()
		},
	} {
		for _, load := range []time.Duration{0, time.Second} {
			t.Run(name+"/"+load.String(), func(t *testing.T) {
				inv.set(`{"a": [1, 1]}`)
				site := inv.followedBy(policy).with(files{"other.lua": service(9, 1), "lib/more.lua": takes(load)})
				site.print = withSlowLoads.print
				site.savesState = true
				site.simulate(t, func(t *testing.T, b *testbed) {
					const wait = 10 * time.Second
					b.expectTableAfter(wait, "1=1 9=1")
					spoil(b)
					pass(wait)
					b.logged.Take()

					inv.set(`{"a": [1, 2]}`)
					b.expectTableAfter(wait, "1=2 9=1")
					b.expectLogged(anyError, 0)

					inv.set(`{"a": [1, 2], "b": [2, 1]}`)
					b.expectTableAfter(wait, "1=2 2=1 9=1")
					b.expectStoppedUpdates(false)

					// The first document drops a virtual server, and the second has one of another file.
					for _, refused := range []string{`{"a": [1, 3]}`, `{"a": [1, 3], "b": [2, 1], "c": [9, 3]}`} {
						inv.set(refused)
						b.expectTableAfter(wait, "1=2 2=1 9=1")
						b.expectStoppedUpdates(true)
					}

					inv.set(`{"a": [1, 4], "b": [2, 1]}`)
					b.expectTableAfter(wait, "1=4 2=1 9=1")
					b.expectStoppedUpdates(false)
				})
			})
		}
	}
}

func TestARefusedDocumentWaitsForTheFixWithoutFurtherLoads(t *testing.T) {
	inv := newInventory(`{"a": [1, 1], "b": [2, 1]}`)
	inv.followedBy(inv.policy("")+" log.info 'top level'").simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")
		b.logged.Take()
		b.write("web.lua", syntaxError)
		inv.set(`{"a": [1, 3]}`)

		for range 10 {
			b.write("notes.txt", "")
			b.expectTableAfter(time.Second, "1=1 2=1")
		}
		b.expectLogged("top level", 1)

		b.write("web.lua", inv.policy(""))
		b.expectTableAfter(quietTime, "1=3")
		b.awaitNoProblems()
	})
}

func TestUpdatesThatWaitForAnotherFileAreReported(t *testing.T) {
	inv := newInventory(`{"a": [1, 1], "b": [2, 1]}`)
	inv.followedBy(inv.policy("")).with(files{"other.lua": syntaxError}).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")

		inv.set(`{"a": [1, 3]}`)

		b.expectTableAfter(time.Minute, "1=1 2=1")
		b.expectStoppedUpdates(true)
	})
}
