package reload

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

func TestLoadReturnsTheGoodPoliciesAndAllErrors(t *testing.T) {
	f := newFolder(t, files{"broken.lua": syntaxError, "empty.lua": "", "good.lua": service(1, 1)})
	// A policy that will not become active may be writable by anyone.
	f.chmod("good.lua", 0o666)

	policies, err := Load(t.Context(), f.pathsOf(".", "none.lua"), policy.Options{Log: discardLog})

	expectError(t, err, "broken.lua:1", "empty.lua", "none.lua")
	var names []string
	for _, p := range policies {
		names = append(names, p.Config().Name)
		must(t, p.Close(t.Context()))
	}
	expect(t, "policies", names, f.pathsOf("good.lua"))
}

func TestAProvenVersionHasMoreTimeToLoad(t *testing.T) {
	proven := source{}.proven()

	expect(t, "timeout", proven.timeout(), 5*time.Minute)
	expect(t, "budget", proven.addTo(policy.Options{}).VM.LoadBudget, 10*vm.DefaultLoadBudget)
}

// Nothing may refer to a replaced policy, whatever its code was doing.
func TestReplacedPoliciesAreGarbageCollected(t *testing.T) {
	busy := withoutGrace + service(1, 1) + `
		local kept = {}
		every("10ms", function() kept[#kept + 1] = { #kept } sleep("1h") end)
		on("start", function() spawn(function() sleep("1h") end) pcall(sleep, "1h") end)
		on("reload", function() after("1h", function() end) sleep("1h") end)`
	b := oneFile.with(files{"web.lua": busy}).run(t)
	const versions = 10
	var collected atomic.Int64

	for i := range versions {
		runtime.AddCleanup(b.active("web.lua").Policy, func(count *atomic.Int64) { count.Add(1) }, &collected)
		b.write("web.lua", fmt.Sprintf("%s -- version %d", busy, i))
		b.reload()
	}

	b.await(func() error {
		runtime.GC()
		got := collected.Load()
		return servertest.Want(got == versions, "%d policies were garbage collected, want %d", got, versions)
	})
}
