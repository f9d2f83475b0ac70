package reload

import (
	"strings"
	"testing"
	"time"
)

// In these policies, the weight tells the servers apart.
const (
	namedSite = `web = virtual_server "10.0.0.1:80" { name = "web",
		real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" { name = "b", weight = 2 } }
	`
	secondPort = `virtual_server "10.0.0.1:443" { name = "web", real_server "192.168.0.1:443" { weight = 4 } }`
)

func withSite(policy string) setup {
	saving := oneFile.with(files{"web.lua": policy})
	saving.savesState = true
	return saving
}

func renumbered(policy string) string { return strings.ReplaceAll(policy, "10.0.0.1:", "10.0.0.5:") }

func TestAVirtualServerKeepsItsCommandsAtANewAddress(t *testing.T) {
	for name, tt := range map[string]struct{ policy, command, edited, want string }{
		"a drain":               {namedSite, `web:find("a"):drain()`, renumbered(namedSite), "5=2"},
		"a closure":             {namedSite, `web:close()`, renumbered(namedSite), ""},
		"an added server":       {namedSite, `web:add("192.168.0.3:80", { weight = 3 })`, renumbered(namedSite), "5=1 5=2 5=3"},
		"one of two ports":      {namedSite + secondPort, `web:close()`, renumbered(namedSite + secondPort), "5=4"},
		"another name":          {namedSite, `web:close()`, edit(renumbered(namedSite), `"web"`, `"shop"`), "5=1 5=2"},
		"an additional address": {namedSite, `web:close()`, namedSite + renumbered(namedSite), "5=1 5=2"},
	} {
		for _, isStopped := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				withSite(tt.policy).simulate(t, func(t *testing.T, b *testbed) {
					b.eval("web.lua", tt.command)
					pass(time.Minute)

					if isStopped {
						b.stop()
						b.write("web.lua", tt.edited)
						b.start()
					} else {
						b.write("web.lua", tt.edited)
					}

					b.expectTableAfter(time.Minute, tt.want)
					b.reboot()
					b.expectTableAfter(time.Minute, tt.want)
				})
			})
		}
	}
}

func TestADrainThatHasEndedDoesNotReturnWithTheOldAddress(t *testing.T) {
	withSite(namedSite).simulate(t, func(t *testing.T, b *testbed) {
		b.eval("web.lua", `web:find("a"):drain()`)
		b.write("web.lua", renumbered(namedSite))
		b.expectTableAfter(time.Minute, "5=2")
		b.eval("web.lua", `web:find("a"):resume()`)

		b.write("web.lua", namedSite)

		b.expectTableAfter(time.Minute, "1=1 1=2")
	})
}
