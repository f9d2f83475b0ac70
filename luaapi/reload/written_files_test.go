package reload

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// These tests cross the files of a policy with the ways to write them. Package engine does so for other watched files.

// noFile is the content of a file that does not exist.
const noFile = "(deleted)"

// A fileWriter leaves a file unfinished for a while.
type fileWriter struct {
	unfinished func(text string) string
	takes      time.Duration
}

func asEmpty(string) string        { return "" }
func asDeleted(string) string      { return noFile }
func firstLine(text string) string { return strings.SplitAfter(text, "\n")[0] }

var fileWriters = map[string]fileWriter{
	"mv":             {strings.Clone, 0},
	"cp":             {asEmpty, 20 * time.Millisecond},
	"command of 3 s": {asEmpty, 3 * time.Second},
	"command of 7 s": {asEmpty, 7 * time.Second},
	"quick parts":    {firstLine, 70 * time.Millisecond},
	"slow parts":     {firstLine, time.Second},
	"git":            {asDeleted, 20 * time.Millisecond},
	"rm, then later": {asDeleted, time.Second},
}

func (w fileWriter) write(b *testbed, name, text string) {
	if unfinished := w.unfinished(text); unfinished == noFile {
		b.remove(name)
	} else {
		b.writeInPlace(name, unfinished)
	}
	pass(w.takes)
	b.writeInPlace(name, text)
}

const sitesOfList = `do virtual_server("10.0.0." .. n .. ":80") { real_server "192.168.0.1:80" } end `

// Each of these files declares the services 2 and 3.
var writtenFiles = map[string]struct {
	text, loadedBy string

	// limits names the writers whose unfinished file takes effect.
	limits []string
}{
	"policy.lua":     {service(2, 1) + service(3, 1), "", []string{"slow parts"}},
	"lib/module.lua": {service(2, 1) + service(3, 1), `require "lib.module"`, []string{"slow parts"}},
	"lib/list.lua":   {"return { 2,\n3 }", `for _, n in ipairs((require "lib.list")) ` + sitesOfList, nil},
	"list.json":      {"[2,\n3]", `for _, n in ipairs(data.load "list.json") ` + sitesOfList, nil},
	"list.yaml":      {"- 2\n- 3\n", `for _, n in ipairs(data.load "list.yaml") ` + sitesOfList, []string{"slow parts"}},
	"list.txt": {
		"2\n3\n", `for _, n in ipairs(data.load "list.txt") ` + sitesOfList,
		[]string{"command of 3 s", "command of 7 s", "slow parts"},
	},
}

func TestOnlyNewContentChangesTheTable(t *testing.T) {
	servertest.Slow(t)
	for name, file := range writtenFiles {
		for writerName, writer := range fileWriters {
			t.Run(name+"/"+writerName, func(t *testing.T) {
				site := setup{files: files{"web.lua": service(1, 1) + file.loadedBy, name: file.text}}
				site.simulate(t, func(t *testing.T, b *testbed) {
					b.awaitTable("1=1 2=1 3=1")
					b.logged.Take()

					writer.write(b, name, file.text)

					b.expectTableAfter(time.Minute, "1=1 2=1 3=1")
					hasChanged := strings.Contains(b.logged.String(), kernelUpdate)
					expect(t, "whether the table has changed", hasChanged, slices.Contains(file.limits, writerName))

					writer.write(b, name, edit(file.text, "3", "4"))

					b.expectTableAfter(quietTime, "1=1 2=1 4=1")
				})
			})
		}
	}
}

var withShopModule = oneFile.with(files{"web.lua": service(1, 1) + `require "shop"`, "shop.lua": service(2, 1)})

func TestAModuleThatIsEmptiedDuringALoadKeepsItsSite(t *testing.T) {
	for _, load := range []time.Duration{quickLoad / 2, 2 * quickLoad} {
		site := withShopModule
		site.print = withSlowLoads.print
		site.simulate(t, func(t *testing.T, b *testbed) {
			b.write("web.lua", takes(load)+service(1, 5)+`require "shop"`)
			pass(2 * quietTime)

			fileWriters["command of 3 s"].write(b, "shop.lua", service(2, 1))

			b.expectTableAfter(time.Minute, "1=5 2=1")
			b.expectLogged("- tcp 10.0.0.2:80", 0)
			b.awaitNoProblems()
		})
	}
}
