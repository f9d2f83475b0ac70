package control

import (
	"encoding/json"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// A view is an immutable copy of a service and its servers, which the code of a policy can read from any goroutine.

// mustView returns the current view of service 1.
func mustView(t *testing.T, h *model.Handle) *model.ServiceView {
	t.Helper()
	view, err := h.View(ipvstest.VIP(1))
	must(t, err)
	return view
}

func TestAViewIsReusedUntilItsServiceChangesAndNeverModified(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		mustLoad(t, e, config)

		beforeChecks := mustView(t, config.Handle)
		if got := beforeChecks.Servers[0].State; got != model.StateUnknown {
			t.Errorf("got the state %v, want unknown", got)
		}
		if mustView(t, config.Handle) != beforeChecks {
			t.Error("got a new view although nothing has changed, want the same one")
		}

		advance(11 * time.Second)

		afterChecks := mustView(t, config.Handle)
		if got := beforeChecks.Servers[0].State; got != model.StateUnknown {
			t.Errorf("the old view has changed to %v, want unknown", got)
		}
		if got := afterChecks.Servers[0].State; got != model.StateUp {
			t.Errorf("the new view says %v, want up", got)
		}
		if len(afterChecks.Members) != 2 {
			t.Errorf("the new view has %v in rotation, want 2 servers", afterChecks.Members)
		}
	})
}

func TestConcurrentReadersSeeAChangeAndShareTheViewsOfUnchangedServers(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		config := farm(passes)
		mustLoad(t, e, config)
		advance(11*time.Second + time.Millisecond)
		before := mustView(t, config.Handle)

		must(t, config.Handle.SetWeight(t.Context(), ipvstest.VIP(1), ipvstest.RIP(1), 7))

		var readers sync.WaitGroup
		for range 8 {
			readers.Go(func() {
				view, err := config.Handle.View(ipvstest.VIP(1))
				if err != nil {
					t.Error(err)
					return
				}
				if got := view.Server(ipvstest.RIP(1)).Configured; got != 7 {
					t.Errorf("got the weight %d, want 7", got)
				}
				if view.Servers[1] != before.Servers[1] {
					t.Error("the unchanged server has a new view, want the same one")
				}
			})
		}
		readers.Wait()
	})
}

// expectCachedViews checks whether a service has a cached view, and that each of its servers has one just if it does.
func expectCachedViews(t *testing.T, when string, s *service, want bool) {
	t.Helper()
	if got := s.cache.view.Load() != nil; got != want {
		t.Errorf("%s: the service has a view: got %v, want %v", when, got, want)
	}
	for _, srv := range s.roster.Listed() {
		if got := srv.HasView(); got != want {
			t.Errorf("%s: server %s has a view: got %v, want %v", when, srv.Name(), got, want)
		}
	}
}

// To save memory, each resync sweeps away the views that nobody has read since the one before.
func TestOnlyViewsThatAreReadStayCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := idleLoop(t.Context())
		l.activate(farm(passes))
		l.runCycle()
		web := l.services.declared[ipvstest.VIP(1)]
		expectCachedViews(t, "before any request", web, false)

		web.currentView()
		web.cache.wasRead.Store(true)
		l.services.sweepViews()
		expectCachedViews(t, "after a request and a sweep", web, true)
		if l.services.cachedView(ipvstest.VIP(1)) == nil {
			t.Error("other goroutines find no cached view, want the service's")
		}

		// cachedView has just counted as a request, so the view survives the first of these sweeps.
		l.services.sweepViews()
		l.services.sweepViews()
		expectCachedViews(t, "without further requests", web, false)
	})
}

// From model.IndexFrom servers on, a view looks them up in an index instead of searching the list.
func TestServersAreFoundByAddressInViewsOfAnySize(t *testing.T) {
	for _, size := range []int{0, 1, model.IndexFrom - 1, model.IndexFrom, 500} {
		l := idleLoop(t.Context())
		l.activate(sharingFarm(1, size, tcpCheck(0)))

		view := l.serviceAt(0).currentView()

		for i := range size {
			if got := view.Server(ipvstest.RIP(i + 1)); got != view.Servers[i] {
				t.Errorf("%d servers: got %+v for the address of server %d, want that server", size, got, i+1)
			}
		}
		if got := view.Server(ipvstest.RIP(size + 1)); got != nil {
			t.Errorf("%d servers: got %+v for an unknown address, want nil", size, got)
		}
	}
}

// BenchmarkViewServer makes a view of 4,000 servers and looks up each of them, as a policy function may do.
func BenchmarkViewServer(b *testing.B) {
	l := idleLoop(b.Context())
	l.activate(sharingFarm(1, 4000, tcpCheck(0)))
	s := l.serviceAt(0)

	for b.Loop() {
		view := s.newView()
		for _, srv := range s.roster.Listed() {
			if view.Server(srv.Addr()) == nil {
				b.Fatalf("server %v was not found", srv.Addr())
			}
		}
	}
}

func TestADisplayOfALargeSiteReadsOnlyTheServersThatItNeeds(t *testing.T) {
	const services, servers = 20, 5
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, sharingFarm(services, servers, farmCheck(passes)))
		advance(11 * time.Second)
		whole := mustStatus(t, e)
		last := whole.Policies[0].Services[services-1]

		// The first five would be shown with their servers if there were no more.
		for query, want := range map[summary.Query]int{
			{Limit: 100}:                        5,
			{Limit: 100, Service: last.Service}: 6,
			{Limit: 100, Find: "up"}:            services,
		} {
			stream, read := countingStream(t, e)
			if got, want := displayOf(t, stream, query), displayOf(t, status.StreamOf(whole), query); got != want {
				t.Errorf("%+v: got the view %s, want %s", query, got, want)
			}
			if *read != want {
				t.Errorf("%+v: the servers of %d services were read, want %d", query, *read, want)
			}
		}
	})
}

func TestASearchThatSkipsReasonsReadsOnlyWhatItFinds(t *testing.T) {
	const services, servers = 20, 5
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, sharingFarm(services, servers, farmCheck(passes)))
		advance(11 * time.Second)
		last := mustStatus(t, e).Policies[0].Services[services-1]

		for text, want := range map[string]int{last.Service: 1, last.Servers[0].Addr: services, "nothing": 0} {
			query := summary.Query{Find: text, SkipsReasons: true}
			stream, read := countingStream(t, e)
			found, err := stream.Outlining(query.Rejects).With(query.Selects).Collect()
			must(t, err)
			if got := len(found.Policies[0].Services); got != want || *read != want {
				t.Errorf("%s: %d services were found and %d read, want %d", text, got, *read, want)
			}
		}
	})
}

// displayOf returns what a display gets for a query, in JSON.
func displayOf(t *testing.T, stream status.Stream, query summary.Query) string {
	view, err := summary.Look(stream, nil, query)
	must(t, err)
	text, err := json.Marshal(view)
	must(t, err)
	return string(text)
}

// countingStream returns the status, and counts the services whose servers are read from it.
func countingStream(t *testing.T, e *Engine) (_ status.Stream, read *int) {
	stream, err := e.Stream(t.Context())
	must(t, err)
	read = new(0)
	return stream.With(func(s *status.ServiceStatus) bool {
		if len(s.Servers) > 0 {
			*read++
		}
		return true
	}), read
}
