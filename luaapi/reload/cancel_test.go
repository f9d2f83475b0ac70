package reload

import (
	"context"
	"testing"
	"time"

	"luavs/engine/config"
)

func TestAReloadContinuesWhenItsCallerIsCanceled(t *testing.T) {
	withSlowLoads.with(files{"a.lua": takes(quickLoad/2) + service(1, 1)}).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")
		b.logged.Take()
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(quickLoad/4, cancel)

		err := b.set.Reload(ctx)

		expectCancellation(t, "Reload", err)
		b.expectLoads(2, 0)
		pass(quickLoad)
		b.expectLoads(4, 0)
		b.expectLogged(kernelUpdate, 0)
		b.expectLogged(anyError, 0)
	})
}

// Services that are moving to another file stay, too. The test repeats, because a select chooses at random.
func TestAShutdownDuringAReloadKeepsTheIPVSTable(t *testing.T) {
	threeFiles := withSlowLoads.with(files{"a.lua": takes(quickLoad/2) + service(1, 1), "c.lua": service(3, 1)})
	for range 5 {
		threeFiles.simulate(t, func(t *testing.T, b *testbed) {
			b.awaitTable("1=1 2=1 3=1")
			b.rename("a.lua", "z.lua")
			b.remove("b.lua")
			time.AfterFunc(quickLoad/4, b.cancel)

			err := b.reloadChanged()
			b.stop()

			expectCancellation(t, "reload", err)
			expect(t, "table", b.table(), "1=1 2=1 3=1")
			b.expectLogged(anyError, 0)
		})
	}
}

func TestTheNextReloadRemovesWhatACanceledOneDidNot(t *testing.T) {
	twoFiles.simulate(t, func(t *testing.T, b *testbed) {
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		b.engine.Hold()
		must(t, b.engine.Load(t.Context(), config.Config{Name: b.path("b.lua")}))
		expectCancellation(t, "Release", b.engine.Release(cancelled))
		b.expectTableAfter(0, "1=1 2=1")

		b.remove("b.lua")
		must(t, b.reloadChanged())

		b.awaitTable("1=1")
	})
}

func TestAReloadFailsAfterTheShutdown(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		b.stop()

		expectError(t, b.set.Reload(t.Context()), "shutting down")
	})
}

// A file that is still loading is not a problem, even if the load is cancelled.
func TestProblemsDoNotWaitForALoad(t *testing.T) {
	began := make(chan string, 1)
	b := oneFile.with(files{"web.lua": "print 'begun' while true do end"}).prepare(t)
	b.print = func(line string) { began <- line }
	b.assemble()
	ctx, cancel := context.WithCancel(t.Context())
	b.running.Go(func() { expectCancellation(t, "Run", b.set.Run(ctx)) })
	<-began

	problems := b.set.Problems()
	cancel()
	b.running.Wait()

	expect(t, "problems", problems, nil)
	b.expectLogged(anyError, 0)
}
