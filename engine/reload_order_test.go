package engine

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/logtest"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// largeFarm returns a config with more services than a cycle logs. All have these servers, with shared checks.
func largeFarm(servers string) model.Config {
	c := farm(passes).Services[0].Servers[0].Checks[0]
	c.Shared = true
	config := sharingFarm(2*plan.MaxLogged, 0, c)
	for i := range config.Services {
		for _, d := range tabletest.Members(servers) {
			config.Services[i].Servers = append(config.Services[i].Servers, model.Server{
				Name:        d.Addr.String(),
				Destination: d,
				Checks:      []model.Check{c},
			})
		}
	}
	return config
}

func inKernel(k plan.Kernel, s model.Service) string {
	table, _ := k.Table(s.Spec.ServiceKey)
	return tabletest.MembersText(plan.Destinations(&table[0]))
}

// A laggingKernel takes a millisecond for each change.
type laggingKernel struct{ *ipvs.Memory }

func (k laggingKernel) Apply(changes []ipvs.Change) []error {
	<-time.After(time.Duration(len(changes)) * time.Millisecond)
	return k.Memory.Apply(changes)
}

func TestAnOrderWaitsForAReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel, log := laggingKernel{ipvs.NewMemory()}, &logtest.Text{}
		e := New(kernel, slog.New(slog.NewTextHandler(log, nil)))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go e.Run(ctx)
		const others = " 2=1 3=1 4=1 5=1 6=1 7=1 8=1 9=1"
		if err := e.Load(ctx, largeFarm("1=1"+others)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		log.Take()
		next, loaded := largeFarm("1=2"+others), make(chan error, 1)
		go func() { loaded <- e.Load(ctx, next) }()
		synctest.Wait()
		last := next.Services[len(next.Services)-1]
		_, err := e.Order(ctx, Order{
			Do:      "weight",
			Service: last.Name,
			Server:  tabletest.RIP(2).String(),
			Weight:  new(7),
		})
		synctest.Wait()
		if err != nil {
			t.Errorf("Order: %v", err)
		}
		if len(loaded) == 0 {
			t.Error("the order has returned before the reload, want it to wait")
		}
		if got := inKernel(kernel, last); !strings.HasPrefix(got, "1=2 2=7") {
			t.Errorf("the kernel has %s, want the order's weight on top of the reload", got)
		}
		if err := <-loaded; err != nil {
			t.Fatal(err)
		}
		const want = plan.MaxLogged + 2 // one for the rest of the reload, one for the order
		if n := strings.Count(log.String(), "kernel updated"); n != want {
			t.Errorf("%d lines about the kernel, want %d", n, want)
		}
	})
}

func TestAReloadRepeatsARunOnlyWhenItHasEnded(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		var running, most atomic.Int32
		slowToExit := checks.Func(func(ctx context.Context, _ checks.Target) checks.Result {
			most.Store(max(most.Load(), running.Add(1)))
			defer running.Add(-1)
			<-ctx.Done()
			time.Sleep(time.Second)
			return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout}
		})
		for range 10 {
			config := farm(slowToExit)
			config.Services[0].Servers = config.Services[0].Servers[:1]
			if err := e.Load(t.Context(), config); err != nil {
				t.Fatal(err)
			}
			time.Sleep(700 * time.Millisecond)
		}
		if most.Load() != 1 {
			t.Errorf("%d runs at once", most.Load())
		}
	})
}
