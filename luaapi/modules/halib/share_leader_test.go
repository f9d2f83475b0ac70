package halib

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
)

// install makes the module available to the scripts of a bench.
func install(b *luatest.Bench, l Leader) {
	l.Host, l.VM = b.Host, b.VM
	L := b.VM.State()
	L.SetGlobal("leader", l.Module(L))
}

func TestASingleDirectorLeads(t *testing.T) {
	luatest.Run(t, func(b *luatest.Bench) { install(b, Leader{}) }, []luatest.Case{
		{Name: "results", Script: `print(leader.run("dns", function() return 7 end))`, Want: "true\t7"},
		{Name: "an error", Script: `leader.run("dns", function() error "broken" end)`, Err: "broken"},
		{Name: "no function", Script: `leader.run("dns")`, Err: "a short name and a function"},
		{Name: "no name", Script: `leader.run("", print)`, Err: "a short name and a function"},
		{Name: "two lines", Script: `leader.run("a\nb", print)`, Err: "a short name and a function"},
	})
}

func TestPeersHaveNoLeader(t *testing.T) {
	amongPeers := Leader{HasPeers: func() bool { return true }}
	luatest.Run(t, func(b *luatest.Bench) { install(b, amongPeers) }, []luatest.Case{
		{Name: "a call", Script: `leader.run("dns", print)`, Err: leadership.ErrNoLeader.Error()},
	})
}

func TestADeclaredJobIsRepeatedUntilItSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var job model.Job
		var successes []bool
		b := luatest.New(t)
		b.Host.Loading.Store(true)
		install(b, Leader{
			Declare: func(j model.Job) { job = j },
			Ended:   func(_ func() string, err error) { successes = append(successes, err == nil) },
		})
		b.Must(t, `local runs = 0 leader.run("dns", function() runs = runs + 1 assert(runs > 1) end)`)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		job.Run(ctx)

		if want := []bool{false, true}; !slices.Equal(successes, want) {
			t.Errorf("the runs succeeded as in %v, want %v", successes, want)
		}
	})
}
