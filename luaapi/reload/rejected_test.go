package reload

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/files/regularfile"
)

func TestARejectedFileIsLoadedOnce(t *testing.T) {
	const (
		firstError  = "print 'loading'\n assert(data.load('web.txt')[1] ~= '1')"
		secondError = "print 'loading'\n error('no' .. #data.load('none.txt'))"
	)
	oneFile.with(files{"web.txt": "1"}).simulate(t, func(t *testing.T, b *testbed) {
		reloadChanged := func() { b.reloadChanged() }
		for _, step := range []struct {
			name   string
			change func()

			// These are the totals after the step.
			loads      int
			rejections uint64
		}{
			{"a new error", func() { b.write("web.lua", firstError) }, 1, 1},
			{"nothing has changed", reloadChanged, 1, 1},
			{"the operator reloads", func() { b.set.Reload(t.Context()) }, 2, 1},
			{"nothing has changed after that", reloadChanged, 2, 1},
			{"another error", func() { b.write("web.lua", secondError) }, 3, 2},
			{"that has not changed", reloadChanged, 3, 2},
			{"the missing file is created", func() { b.write("none.txt", "x") }, 4, 2},
			{"a retry is due", func() { pass(retryAfter + pollInterval) }, 5, 2},
		} {
			t.Log(step.name)
			step.change()

			b.awaitProblems("web.lua:2")
			b.expectLogged("msg=loading", step.loads)
			b.expectLoads(1, step.rejections)
		}

		b.write("web.lua", service(1, 3))
		b.awaitTable("1=3")
		b.awaitNoProblems()
	})
}

func TestWhenARejectionStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		current := source{sum: regularfile.Sum{1}}
		for name, tt := range map[string]struct {
			rejected *rejectedFile
			want     bool
		}{
			"not rejected":     {nil, false},
			"the same file":    {&rejectedFile{sum: current.sum, at: time.Now()}, true},
			"a changed file":   {&rejectedFile{sum: regularfile.Sum{2}, at: time.Now()}, false},
			"before the retry": {&rejectedFile{sum: current.sum, at: time.Now().Add(time.Second - retryAfter)}, true},
			"at the retry":     {&rejectedFile{sum: current.sum, at: time.Now().Add(-retryAfter)}, false},
		} {
			stands := tt.rejected.isUnchanged(current) && !tt.rejected.isDue()

			expect(t, name, stands, tt.want)
		}
	})
}

func TestARejectionIsLoggedImmediatelyAndOnce(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		b.write("web.lua", "")

		for range 2 {
			b.reloadChanged()

			b.expectLogged("policy not applied", 1)
		}
	})
}

func TestAFileWithAConflictIsLoadedAgainWhenItsDataChanges(t *testing.T) {
	const policy = `virtual_server(data.load("lists/vip.txt")[1]) { real_server "192.168.0.1:80" }`
	twoFiles.with(files{"lists/vip.txt": "10.0.0.1:80"}).simulate(t, func(t *testing.T, b *testbed) {
		b.write("c.lua", policy)
		b.awaitProblems("is already declared by policy")
		pass(2 * pollInterval)

		// No event reports this change, as on a network file system.
		must(t, os.WriteFile(b.path("lists/vip.txt"), []byte("10.0.0.3:80"), 0o600))

		b.expectTableAfter(2*pollInterval, "1=1 2=1 3=1")
	})
}
