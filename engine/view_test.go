package engine

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// TestAViewIsMadeOnRequest reads views before and after a change, and from many goroutines at once.
func TestAViewIsMadeOnRequest(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		c := farm(passes)
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		look := func() *model.ServiceView {
			v, err := c.Handle.View(tabletest.VIP(1))
			if err != nil {
				t.Error(err)
				return &model.ServiceView{}
			}
			return v
		}
		first := look()
		if got := first.Servers[0].State; got != health.StateUnknown {
			t.Errorf("got the state %v, want unknown", got)
		}
		if look() != first {
			t.Error("got a new view although nothing has changed, want the same one")
		}

		time.Sleep(11*time.Second + time.Millisecond)
		synctest.Wait()
		second := look()
		if got := first.Servers[0].State; got != health.StateUnknown {
			t.Errorf("the old view has changed to %v, want unknown", got)
		}
		if got := second.Servers[0].State; got != health.StateUp {
			t.Errorf("the new view says %v, want up", got)
		}
		if len(second.Members) != 2 {
			t.Errorf("the new view has the members %v, want 2", second.Members)
		}

		c.Handle.SetWeight(t.Context(), tabletest.VIP(1), tabletest.RIP(1), 7)
		views := make(chan *model.ServiceView)
		for range 8 {
			go func() { views <- look() }()
		}
		for range 8 {
			if v := <-views; v.Server(tabletest.RIP(1)).Configured != 7 || v.Servers[1] != second.Servers[1] {
				t.Errorf("weight %d, want 7, and the same view of the other server",
					v.Server(tabletest.RIP(1)).Configured)
			}
		}
	})
}

func TestUnreadViewsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := idleLoop(t.Context())
		l.activate(farm(passes))
		l.runCycle()
		s := l.services.declared[tabletest.VIP(1)]
		views := func() (n int) {
			for _, srv := range s.servers {
				if srv.HasView() {
					n++
				}
			}
			return n
		}
		if s.cache.view.Load() != nil || views() != 0 {
			t.Error("there is a view without a request")
		}
		s.currentView()
		s.cache.wasRead.Store(true)
		l.sweepViews()
		if views() != 2 || l.cachedView(tabletest.VIP(1)) == nil {
			t.Errorf("%d views of servers after a request, want 2", views())
		}
		l.sweepViews()
		l.sweepViews()
		if views() != 0 || s.cache.view.Load() != nil {
			t.Errorf("%d views of servers without any further request", views())
		}
	})
}

func TestServersOfLargeViewsAreFound(t *testing.T) {
	for _, n := range []int{0, 1, model.IndexFrom - 1, model.IndexFrom, 500} {
		l := idleLoop(t.Context())
		c := sharingFarm(1, n, tcpCheck(0))
		l.activate(c)
		v := l.services.declared[c.Services[0].Spec.ServiceKey].currentView()
		for i := range n {
			if sv := v.Server(tabletest.RIP(i + 1)); sv != v.Servers[i] {
				t.Errorf("%d servers: number %d is not found", n, i)
			}
		}
		if v.Server(tabletest.RIP(n+1)) != nil {
			t.Errorf("%d servers: an unknown address is found", n)
		}
	}
}

// BenchmarkViewServer finds each of 4,000 servers of a view, as a policy does.
func BenchmarkViewServer(b *testing.B) {
	l := idleLoop(b.Context())
	c := sharingFarm(1, 4000, tcpCheck(0))
	l.activate(c)
	s := l.services.declared[c.Services[0].Spec.ServiceKey]
	for b.Loop() {
		v := s.newView()
		for _, srv := range s.servers {
			if v.Server(srv.Addr()) == nil {
				b.Fatal("not found")
			}
		}
	}
}
