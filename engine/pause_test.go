package engine

import (
	"context"
	"log/slog"
	"net/netip"
	"strings"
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

// largeFarm returns a config that takes several pauses. All services have these servers, with shared checks.
func largeFarm(servers string) model.Config {
	c := farm(passes).Services[0].Servers[0].Checks[0]
	c.Shared = true
	config := sharingFarm(workAtOnce, 0, c)
	for i := range config.Services {
		for _, d := range tabletest.Members(servers) {
			config.Services[i].Servers = append(config.Services[i].Servers, model.Server{Name: d.Addr.String(), Destination: d, Checks: []model.Check{c}})
		}
	}
	return config
}

func inKernel(k plan.Kernel, s model.Service) string {
	table, _ := k.Table(s.Spec.ServiceKey)
	return tabletest.MembersText(plan.Destinations(&table[0]))
}

func TestAnOrderHoldsAtEachPauseOfAReload(t *testing.T) {
	const pauses = 12
	for pause := range pauses {
		l := &policyLoop{loop: idleLoop(t.Context())}
		reload := func(c model.Config) {
			l.activate(c)
			l.runCycle()
			for _, srv := range l.services.declared[c.Services[0].Spec.ServiceKey].servers {
				l.monitors.Report(srv.Checks()[0], checks.Result{Outcome: checks.Pass}, time.Now())
			}
			l.runCycle()
		}
		reload(largeFarm("1=1 2=1 3=1 4=1"))
		next := largeFarm("1=1 2=1 3=2 5=1")
		next.Services = next.Services[1:]
		want := func(prefix string) {
			for _, s := range next.Services {
				if got := inKernel(l.kernel, s); !strings.HasPrefix(got+".", prefix) {
					t.Fatalf("pause %d: service %s has %s, want %s", pause, s.Name, got, prefix)
				}
			}
		}
		l.urgent = make(chan message, pauses)
		for range pause {
			l.urgent <- func() { l.readings(l.servicesInOrder()) }
		}
		l.urgent <- func() {
			for n, o := range []Order{{Do: "maintenance", Deadline: "0s"}, {Do: "weight", Weight: new(7)}} {
				for _, target := range l.orderTargets(func(a netip.AddrPort, _ string) bool { return a == tabletest.RIP(n+1) }) {
					if err := o.apply(target); err != nil {
						t.Fatal(err)
					}
				}
			}
			l.afterCycle = append(l.afterCycle, func() { want("2=7 3=") })
		}
		reload(next)
		want("2=7 3=2 5=1.")
		if table, _ := l.kernel.Table(); len(table) != len(next.Services) {
			t.Fatalf("pause %d: %d services, want %d", pause, len(table), len(next.Services))
		}
	}
}

// A laggingKernel takes a millisecond for each change.
type laggingKernel struct{ *ipvs.Memory }

func (k laggingKernel) Apply(changes []ipvs.Change) []error {
	<-time.After(time.Duration(len(changes)) * time.Millisecond)
	return k.Memory.Apply(changes)
}

func TestAnOrderOvertakesAReload(t *testing.T) {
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
		_, err := e.Order(ctx, Order{Do: "weight", Service: last.Name, Server: tabletest.RIP(2).String(), Weight: new(7)})
		if synctest.Wait(); err != nil || len(loaded) > 0 || !strings.Contains(inKernel(kernel, last), "2=7") {
			t.Errorf("%v, %d loaded, the kernel has %s; want the weight before the end of the reload", err, len(loaded), inKernel(kernel, last))
		}
		if err := <-loaded; err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(log.String(), "kernel updated"); n != plan.MaxLogged+1 {
			t.Errorf("%d lines about the kernel, want %d", n, plan.MaxLogged+1)
		}
	})
}
