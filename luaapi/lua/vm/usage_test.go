package vm

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/servertest"
)

func TestTheHintFollowsTheMemory(t *testing.T) {
	v, _ := loaded(t, Limits{Memory: 10 << 20}, `local kept = {}
		function grow() kept[#kept + 1] = ('x'):rep(2^20) end
		function shrink() table.remove(kept) end
		for _ = 1, 7 do grow() end`)
	awaitHint := func(want string) {
		t.Helper()
		v.mu.Lock()
		v.reading.at -= maxValidity
		v.mu.Unlock()
		servertest.Await(t, func() error {
			got := v.Usage().MemoryHint
			return servertest.Want(got == want, "the hint is %q, want %q", got, want)
		})
	}
	if got := v.Usage(); got.Memory>>20 != 7 || got.MemoryHint != "" {
		t.Errorf("got %+v after the load, want 7 MB and no hint", got)
	}

	mustCall(t, v, "grow")
	awaitHint("the policy uses 80% of its 10 MB of memory, and is restarted at that limit; " +
		"largest variables: 'kept' in t.lua (8 MB, 8 entries)")

	mustCall(t, v, "shrink")
	awaitHint("")
}

// A policy may load data beyond its limit in one last call, and then work without running any Lua.
func TestAReadingAloneStopsNoPolicy(t *testing.T) {
	isFull := false
	v, _ := printer(t, Options{Limits: Limits{Memory: 1 << 20}, Full: func(error) { isFull = true }})
	v.main.SetGlobal("fetch", v.main.NewFunction(func(L *lua.LState) int {
		L.Push(lua.LString(make([]byte, 2<<20)))
		return 1
	}))

	err := v.RunMain(t.Context(), compileScript(t, "function job() end data = fetch()"))
	v.refreshReading()
	inspectErr := v.Do(t.Context(), func(*lua.LState) error { return nil }) // as the loader does
	err = errors.Join(err, inspectErr)

	if got := v.Usage(); err != nil || isFull || got.MemoryHint == "" {
		t.Errorf("got %+v, the error %v and full = %v, want only a hint", got, err, isFull)
	}
	err = call(t.Context(), v, "job")
	if !errors.Is(err, ErrMemory) || !isFull {
		t.Errorf("got the error %v and full = %v from the next task, want it to be out of memory", err, isFull)
	}
}

func TestCPUTimeCountsWorkButNoWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v, _ := loaded(t, Limits{}, "function spin() for _ = 1, 1e5 do end end")
		err := v.Do(t.Context(), func(L *lua.LState) error {
			time.Sleep(time.Second) // In virtual time, this stands for work.
			Wait(L, func(context.Context) { time.Sleep(time.Hour) })
			Uncounted(L, func() { time.Sleep(time.Hour) })
			time.Sleep(time.Second)
			return nil
		})
		if got := v.Usage().CPU; err != nil || got != 2*time.Second {
			t.Errorf("got %v and the error %v after a short run, want 2s", got, err)
		}

		mustCall(t, v, "spin")
		if got := v.Usage().CPU; got <= 2*time.Second {
			t.Errorf("got %v after a long run, want more than 2s", got)
		}
	})
}
