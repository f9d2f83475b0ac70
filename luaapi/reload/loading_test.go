package reload

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// loadSlowly takes as long as the first word of a file says, unless it is cancelled.
func loadSlowly(ctx context.Context, src source) (*Policy, error) {
	firstWord, _, _ := strings.Cut(string(src.text), " ")
	duration, _ := time.ParseDuration(firstWord)
	select {
	case <-time.After(duration):
		return &Policy{src: src}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// slowSource returns a file for loadSlowly.
func slowSource(path string, duration time.Duration) source {
	return source{path: path, text: []byte(duration.String())}
}

func TestFilesLoadSideBySideUnlessTheyHaveMetrics(t *testing.T) {
	const count = 2 * concurrentLoads
	for text, want := range map[string]time.Duration{
		"1ms":         2 * time.Millisecond,
		"1ms metrics": count * time.Millisecond,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &Set{runState: runState{loads: newLoads(loadSlowly)}}
			d := &draft{loaded: map[string]*Policy{}}
			var sources []source
			for i := range count {
				sources = append(sources, source{path: strconv.Itoa(i), text: []byte(text)})
			}
			began := time.Now()

			s.loadDraft(t.Context(), d, sources)

			expect(t, "loaded files", len(d.loaded), count)
			expect(t, "time for files with "+text, time.Since(began), want)
		})
	}
}

func TestAQuickLoadIsWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, err := newLoads(loadSlowly).get(t.Context(), slowSource("quick", quickLoad/2))

		must(t, err)
		expect(t, "policy", p.src.path, "quick")
	})
}

func TestSlowLoadsContinueInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLoads(loadSlowly)
		slow := slowSource("slow", time.Second)
		began := time.Now()

		for range 3 {
			_, err := l.get(t.Context(), slow)
			expect(t, "still loading", isSlow(err), true)
		}
		expect(t, "time for three calls, of which the first waits", time.Since(began), quickLoad)

		<-l.ready
		p, err := l.get(t.Context(), slow)
		must(t, err)
		expect(t, "policy", p.src.path, "slow")
		expect(t, "time until the result", time.Since(began), time.Second)
	})
}

func TestALoadThatNeverEndsIsAMistake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLoads(loadSlowly)
		endless := slowSource("a.lua", time.Hour)
		began := time.Now()

		_, err := l.get(t.Context(), endless)
		expect(t, "waited for the load", awaitSlow(t.Context(), err), true)
		_, err = l.get(t.Context(), endless)

		expect(t, "time until the result", time.Since(began), loadTimeout)
		expectError(t, err, "a.lua: has not loaded within 30s")
		_, isMistake := errors.AsType[*policy.LoadErrors](err)
		expect(t, "counts as an error in the file", isMistake, true)
	})
}

// The loads of files that have changed since are cancelled, and their policies are closed.
func TestUnwantedLoadsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var closed servertest.LogText
		closePolicy := func(p *Policy) { fmt.Fprint(&closed, p.src.path) }
		l := newLoads(loadSlowly)
		l.get(t.Context(), slowSource("endless", time.Hour))
		l.get(t.Context(), slowSource("done", time.Second))

		l.abandonUnwanted(closePolicy)
		expect(t, "loads after the reload that wanted them", len(l.running), 2)

		pass(time.Second)
		began := time.Now()
		l.abandonUnwanted(closePolicy)
		synctest.Wait()
		expect(t, "loads after the next reload", len(l.running), 0)
		expect(t, "closed policies", closed.String(), "done")
		expect(t, "time to abandon them", time.Since(began), 0)
	})
}
