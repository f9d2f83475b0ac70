package checktest

import (
	"context"
	"sync"
	"testing"
	"time"
)

// Deadline returns a context that times out when expire is called, at the latest after
// [Long]. With it a run times out at a certain step, however long the machine takes to
// get there.
func Deadline(t testing.TB) (ctx context.Context, expire func()) {
	d := deadline{context.Background(), make(chan struct{})}
	expire = sync.OnceFunc(func() { close(d.done) })
	timer := time.AfterFunc(Long, expire)
	t.Cleanup(func() { timer.Stop() })
	return d, expire
}

type deadline struct {
	context.Context
	done chan struct{}
}

func (d deadline) Done() <-chan struct{} { return d.done }

func (d deadline) Err() error {
	select {
	case <-d.done:
		return context.DeadlineExceeded
	default:
		return nil
	}
}
