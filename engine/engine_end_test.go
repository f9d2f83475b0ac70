package engine

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// foreignTable has a foreign service.
const foreignTable = "-A -t 10.0.0.9:80 -s rr\n-a -t 10.0.0.9:80 -r 192.168.0.9:80 -g -w 1\n"

func TestFlushAtEndDeletesOnlyOwnedServices(t *testing.T) {
	for name, hang := range map[string]bool{
		"the loops end at once": false,
		"a job ends late":       true,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kernel := ipvs.NewMemory()
				foreign, err := ipvs.ParseSave(strings.NewReader(foreignTable))
				if err != nil {
					t.Fatal(err)
				}
				for _, s := range plan.Plan(nil, foreign) {
					kernel.Apply([]ipvs.Change{s.Change})
				}
				e := New(kernel, slog.New(slog.DiscardHandler))
				e.FlushAtEnd()
				ctx, stop := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- e.Run(ctx) }()
				release := make(chan struct{})
				c := farm(passes)
				if hang {
					c.Jobs = []model.Job{
						{Name: "deaf", Schedule: model.Every(time.Second), Run: func(context.Context) { <-release }},
					}
				}
				if err := e.Load(t.Context(), c); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second)
				synctest.Wait()
				if kernel.String() == foreignTable {
					t.Fatal("no service was created")
				}
				stop()
				synctest.Wait()
				if diff := cmp.Diff(foreignTable, kernel.String()); diff != "" {
					t.Errorf("-want +got:\n%s", diff)
				}
				close(release)
				if err := <-ended; !errors.Is(err, context.Canceled) {
					t.Errorf("Run: got %v", err)
				}
			})
		})
	}
}

// stuckKernel blocks all readings once stuck is set, until release is closed.
type stuckKernel struct {
	*ipvs.Memory
	stuck   atomic.Bool
	release chan struct{}
}

func (k *stuckKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	if k.stuck.Load() {
		<-k.release
	}
	return k.Memory.Table(keys...)
}

func TestPassWaitsForALoopThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := &stuckKernel{Memory: ipvs.NewMemory(), release: make(chan struct{})}
		e := New(kernel, slog.New(slog.DiscardHandler))
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- e.Run(ctx) }()
		e.Load(t.Context(), farm(passes))
		synctest.Wait()
		if err := e.Pass(t.Context()); err != nil {
			t.Error(err)
		}
		kernel.stuck.Store(true)
		time.Sleep(plan.ResyncEvery + time.Second) // the loop reads the table
		passed := make(chan error, 1)
		go func() { passed <- e.Pass(t.Context()) }()
		time.Sleep(time.Minute)
		synctest.Wait()
		select {
		case err := <-passed:
			t.Errorf("Pass returned (%v) though the loop stands still", err)
		default:
		}
		close(kernel.release)
		if err := <-passed; err != nil {
			t.Error(err)
		}
		stop()
		<-ended
		if err := e.Pass(t.Context()); !errors.Is(err, ErrStopped) {
			t.Errorf("after the end: got %v", err)
		}
	})
}
