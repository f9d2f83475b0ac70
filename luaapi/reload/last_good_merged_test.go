package reload

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

func TestAStartKeepsADeletedFileThatARejectedOneNames(t *testing.T) {
	servertest.Slow(t)
	const kept, gone = "1=1 2=1 3=1", "1=1 3=1"
	web, shop, blog := service(1, 1)+"require 'lib.vips'\n", service(2, 1), service(3, 1)
	slow := takes(2 * time.Second)
	for name, tt := range map[string]struct {
		before, edit files
		want         string
	}{
		"a typo":                 {nil, files{"web.lua": web + shop + syntaxError}, kept},
		"a typo in a module":     {nil, files{"lib/vips.lua": shop + syntaxError}, kept},
		"a typo in a new file":   {nil, files{"new.lua": shop + syntaxError}, kept},
		"a conflict":             {nil, files{"web.lua": web + shop + blog}, kept},
		"a slow rejection":       {nil, files{"web.lua": slow + web + shop + "error 'no'"}, kept},
		"a slow deleted file":    {files{"shop.lua": slow + shop}, files{"web.lua": web + shop + syntaxError}, kept},
		"an unrelated typo":      {nil, files{"web.lua": web + syntaxError}, gone},
		"a longer port":          {nil, files{"web.lua": edit(shop, "2:80", "2:8080") + syntaxError}, gone},
		"an old list of the VIP": {files{"lib/vips.lua": "return '10.0.0.2:80'"}, files{"web.lua": web + "error 'no'"}, gone},
		"a valid new owner":      {nil, files{"blog.lua": blog + service(2, 5), "web.lua": shop + syntaxError}, "1=1 2=5 3=1"},
	} {
		t.Run(name, func(t *testing.T) {
			site := setup{
				files:      files{"web.lua": web, "shop.lua": shop, "blog.lua": blog, "lib/vips.lua": "return {}"},
				print:      withSlowLoads.print,
				savesState: true,
			}
			site.with(tt.before).simulate(t, func(t *testing.T, b *testbed) {
				b.awaitTable(kept)
				b.stop()
				b.remove("shop.lua")
				b.writeAll(tt.edit)

				for _, start := range []func(){b.start, b.reboot} {
					b.logged.Take()
					start()

					b.expectTableAfter(time.Minute, tt.want)
					isReported := strings.Contains(strings.Join(b.set.Problems(), "\n"), "shop.lua: was deleted and declared")
					expect(t, "whether the status names the file", isReported, tt.want == kept)
					expect(t, "whether the file runs", b.active("shop.lua") != nil, tt.want == kept)
					if tt.want == kept {
						b.expectLogged(`change="-`, 0)
					}
				}
			})
		})
	}
}

func TestAKeptFileGoesAsSoonAsTheTypoIsFixed(t *testing.T) {
	threeSites.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.remove("a.lua")
		b.write("c.lua", service(1, 1)+syntaxError)
		b.reboot()
		b.expectTableAfter(time.Second, "1=1 2=7 3=1")

		b.write("c.lua", service(3, 1))
		b.expectTableAfter(quietTime, "2=7 3=1")

		b.write("c.lua", service(1, 1)+syntaxError)
		b.reboot()
		b.expectTableAfter(time.Minute, "2=7 3=1")
	})
}

func TestAnAddressIsRecognisedInAnySpelling(t *testing.T) {
	for spelling, declared := range map[string]string{
		"10.0.0.9 80":        "10.0.0.9:80",
		"[2001:DB8:0::1]:80": "[2001:db8::1]:80",
		"2001:db8::1 80":     "[2001:db8::1]:80",
	} {
		site := threeSites.with(files{"a.lua": "virtual_server '" + declared + "' {}"})
		site.simulate(t, func(t *testing.T, b *testbed) {
			b.stop()
			b.remove("a.lua")
			b.write("c.lua", "virtual_server '"+spelling+"' {")

			b.reboot()

			expect(t, "whether "+spelling+" keeps the file", b.active("a.lua") != nil, true)
		})
	}
}

func TestAFileThatLeavesTheCommandLineIsKeptOnlyIfItWasDeleted(t *testing.T) {
	site := oneFile.with(files{"new.lua": service(1, 5) + syntaxError})
	site.savesState = true
	site.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.paths = []string{"new.lua"}

		err := b.tryStart()
		if err == nil {
			t.Fatal("the start has run a policy that it was not given")
		}

		b.remove("web.lua")
		b.reboot()
		b.expectTableAfter(time.Minute, "1=1")
	})
}

func TestAFileOfAFormerDirectoryDoesNotBlockItsSuccessor(t *testing.T) {
	site := setup{
		files:      files{"old/a.lua": service(1, 1), "old/b.lua": service(2, 1)},
		paths:      []string{"old"},
		savesState: true,
	}
	site.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()
		b.rename("old", "new")
		b.paths = []string{"new"}
		b.write("new/a.lua", service(1, 5)+syntaxError)
		b.start()
		b.expectTableAfter(time.Minute, "1=1 2=1")

		b.write("new/a.lua", service(1, 5))

		b.expectTableAfter(quietTime, "1=5 2=1")
		b.awaitNoProblems()
	})
}
