package reload

import (
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"

	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/work"
)

func TestOldVersionsAreLimitedAndFreed(t *testing.T) {
	servertest.Slow(t)
	// Each version starts a task that outlasts its grace, besides work that ends by itself.
	const code = `every("1s", function() spawn(sleep, "1h") end) every("2s", function() after("3s", function() end) end)`
	const reloads = 10 * work.MaxOldVersions
	withEditedPolicy(t, withGrace, code, func(p *editedPolicy) {
		var versions []weak.Pointer[work.Registry]
		inMemory := func() int {
			runtime.GC()
			runtime.GC() // The first one only empties the pools.
			versions = slices.DeleteFunc(versions, func(v weak.Pointer[work.Registry]) bool { return v.Value() == nil })
			return len(versions)
		}
		for range reloads {
			versions = append(versions, weak.Make(p.active("web.lua").work()))
			p.edit()
			p.logged.Take()
		}
		p.expectLoads(1+reloads, 0)
		expect(p.t, "old versions in memory", inMemory(), work.MaxOldVersions)
		pass(11 * time.Minute)
		expect(p.t, "old versions in memory after the grace", inMemory(), 0)
	})
}
