package stdlib_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/internal/testkit/luatest"
)

// benchWithStuckDisk returns a bench whose store writes nothing until the test has ended.
func benchWithStuckDisk(t *testing.T) *luatest.Bench {
	store, err := store.Open(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Run(t.Context()) })
	b := luatest.New(t)
	b.Host.Store = store
	return b
}

func TestACallWaitsUpToASecondForTheWritesOfItsPolicy(t *testing.T) {
	const (
		set  = `store.set("k", 1) `
		post = `http.post "http://127.0.0.1:1/" `
	)
	synctest.Test(t, func(t *testing.T) {
		b := benchWithStuckDisk(t)
		job := func() context.Context {
			ctx, _ := b.Host.Work.Start(t.Context(), model.Work{Kind: model.WorkJob})
			return ctx
		}
		for _, c := range []struct {
			name, script string
			ctx          context.Context
			want         time.Duration
		}{
			{"no call", set, job(), 0},
			{"the write of another job", post, job(), time.Second},
			{"no new write", post, job(), 0},
			{"a check", set + post, t.Context(), 0},
			{"a request", set + post, job(), time.Second},
			{"two requests", set + post + post, job(), time.Second},
			{"a deletion", `store.delete "k" ` + post, job(), time.Second},
			{"a stream", set + `http.stream "http://127.0.0.1:1/"`, job(), time.Second},
			{"exec.run", set + `exec.run { "/no/such/program" }`, job(), time.Second},
			{"exec.start", set + `exec.start { "/no/such/program" }`, job(), time.Second},
		} {
			began := time.Now()
			_, err := b.Run(t, c.ctx, c.script)
			if took := time.Since(began); err != nil || took != c.want {
				t.Errorf("%s: took %v with error %v, want %v and none", c.name, took, err, c.want)
			}
		}
	})
}
