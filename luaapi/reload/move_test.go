package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

// threeServices has two virtual servers in m.lua, and one in n.lua.
var threeServices = setup{files: files{"m.lua": service(1, 1) + service(2, 1), "n.lua": service(3, 1)}}

// command gives a command for the only server of a service.
func (b *testbed) command(verb, vip string) {
	b.t.Helper()
	_, err := b.engine.Command(b.t.Context(), request.Command{Do: verb, Server: "192.168.0.1", Service: vip}.From(""))
	must(b.t, err)
}

// stateOf returns the state of the only server of a service.
func (b *testbed) stateOf(vip string) model.State {
	b.t.Helper()
	for _, p := range b.status().Policies {
		for _, s := range p.Services {
			if strings.HasSuffix(s.Service, vip) {
				return s.Servers[0].State
			}
		}
	}
	b.t.Fatalf("the status has no service %s", vip)
	return model.StateUnknown
}

// The services and their servers stay in the kernel, and a server in maintenance stays in maintenance.
func TestVirtualServersMoveBetweenFiles(t *testing.T) {
	one, two, three := service(1, 1), service(2, 1), service(3, 1)
	for name, next := range map[string]files{
		"a file is renamed":                    {"z.lua": one + two},
		"a file is renamed to an earlier name": {"a.lua": one + two},
		"to a file with a later name":          {"m.lua": two, "z.lua": one},
		"to a file with an earlier name":       {"m.lua": two, "a.lua": one},
		"in a ring of files":                   {"m.lua": two, "a.lua": three, "n.lua": one},
		"two files swap some":                  {"m.lua": three + two, "n.lua": one},
		"two files swap all":                   {"m.lua": three, "n.lua": two + one},
	} {
		t.Run(name, func(t *testing.T) {
			threeServices.simulate(t, func(t *testing.T, b *testbed) {
				b.command(request.DoMaintenance, "10.0.0.1:80")
				b.awaitTable("2=1 3=1")
				b.logged.Take()

				b.remove("m.lua")
				b.writeAll(next)
				b.reload()

				b.awaitTable("2=1 3=1")
				b.expectLogged(kernelUpdate, 0)
				b.expectLogged(anyError, 0)
				b.command(request.DoResume, "10.0.0.1:80")
				b.awaitTable("1=1 2=1 3=1")
			})
		})
	}
}

// Here a change of the files starts the reload, not the operator.
func TestVirtualServersMoveInARing(t *testing.T) {
	twoFiles.with(files{"c.lua": service(3, 1)}).simulate(t, func(t *testing.T, b *testbed) {
		b.command(request.DoMaintenance, "10.0.0.3:80")
		b.awaitTable("1=1 2=1")
		for _, next := range [][]int{{2, 3, 1}, {3, 1, 2}, {1, 2, 3}} {
			b.logged.Take()

			b.writeAll(files{"a.lua": service(next[0], 1), "b.lua": service(next[1], 1), "c.lua": service(next[2], 1)})

			b.expectTableAfter(time.Second, "1=1 2=1")
			b.expectLogged("policy applied", 3)
			b.expectLogged(kernelUpdate, 0)
			b.expectLogged(anyError, 0)
			expect(t, "state of the server in maintenance", b.stateOf("10.0.0.3:80"), model.StateMaintenance)
		}
	})
}

// A service that a file drops may have moved to the file with the error. It stays unchanged until that is fixed.
func TestNoServiceIsRemovedWhileAFileHasAMistake(t *testing.T) {
	threeServices.simulate(t, func(t *testing.T, b *testbed) {
		b.write("n.lua", service(3, 1)+"virtual_server '10.0.0.1:80' {")
		b.awaitProblems("/n.lua:")

		b.write("m.lua", service(2, 4))
		const blocked = "m.lua: no longer declares virtual server tcp 10.0.0.1:80, which may have moved to "
		b.awaitProblems(blocked+b.path("n.lua")+"; waiting", "/n.lua:")
		b.awaitTable("1=1 2=1 3=1")

		b.write("n.lua", service(3, 1)+service(1, 4))
		b.awaitTable("1=4 2=4 3=1")
		b.awaitNoProblems()
	})
}

func TestADeletedFileStaysActiveWhileAnotherHasAMistake(t *testing.T) {
	twoFiles.simulate(t, func(t *testing.T, b *testbed) {
		b.write("new.lua", syntaxError)
		b.awaitProblems("new.lua:1")

		b.remove("b.lua")
		const blocked = "b.lua: was deleted and declared virtual server tcp 10.0.0.2:80, which may have moved to "
		b.awaitProblems(blocked+b.path("new.lua")+"; waiting", "new.lua:1")
		b.awaitTable("1=1 2=1")

		b.write("new.lua", service(2, 5))
		b.awaitTable("1=1 2=5")
		b.awaitNoProblems()
	})
}

func TestNoServiceIsRemovedWhileTwoFilesConflict(t *testing.T) {
	threeServices.simulate(t, func(t *testing.T, b *testbed) {
		b.write("other.lua", service(2, 9))
		b.awaitProblems("is already declared by policy")

		b.write("m.lua", service(2, 1))
		b.awaitProblems(
			"m.lua: no longer declares virtual server tcp 10.0.0.1:80",
			"other.lua: virtual server tcp 10.0.0.2:80 ")
		b.awaitTable("1=1 2=1 3=1")

		b.remove("other.lua")
		b.awaitTable("2=1 3=1")
		b.awaitNoProblems()
	})
}
