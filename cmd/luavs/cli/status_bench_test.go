package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// BenchmarkStatus measures the command together with the daemon's admin API, for 10,000 servers of which 1% are down.
func BenchmarkStatus(b *testing.B) {
	large := largeSite(1000, 10)
	server := &api.Server{History: &history.Log{}, Status: func(context.Context) (status.Status, error) { return large, nil }}
	socket := filepath.Join(b.TempDir(), "s")
	listener, err := api.Listen(socket)
	if err != nil {
		b.Fatal(err)
	}
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	running.Go(func() { server.Serve(b.Context(), listener) })

	for _, c := range []struct {
		name, size string
		flags      []string
	}{
		{"terminal", "80x24", nil},
		{"terminal-trouble", "80x24", []string{"--trouble"}},
		{"terminal-all", "80x24", []string{"--all"}},
		{"pipe", "pipe", nil},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.Setenv(terminal.SizeVariable, c.size)
			b.ReportAllocs()
			for b.Loop() {
				code := Main(append([]string{"status", "--listen", socket}, c.flags...), Env{Out: io.Discard, Err: b.Output()})
				if code != ExitOK {
					b.Fatalf("exit code %d", code)
				}
			}
		})
	}
}

func largeSite(services, servers int) status.Status {
	since := time.Now().Add(-time.Hour)
	policy := status.PolicyStatus{Name: "site.lua", Since: since}
	for i := range services {
		s := status.ServiceStatus{Name: fmt.Sprint("site", i), Service: fmt.Sprint("tcp 10.0.0.1:", 1000+i), Scheduler: "wlc", Settled: true}
		for j := range servers {
			srv := status.ServerStatus{Name: fmt.Sprint("web", j), Addr: fmt.Sprintf("10.1.0.%d:%d", j, 1000+i), Weight: 1, Serves: 1, Since: since}
			if (i*servers+j)%100 == 0 {
				srv.State, srv.Failed, srv.Reason = model.StateDown, true, "connection refused"
			} else {
				srv.State, srv.Serving, srv.Reason = model.StateUp, true, "status 200"
				s.Members = append(s.Members, status.MemberStatus{Addr: srv.Addr, Forward: "nat", Weight: 1})
			}
			s.Servers = append(s.Servers, srv)
		}
		policy.Services = append(policy.Services, s)
	}
	return status.Status{Now: time.Now(), Policies: []status.PolicyStatus{policy}}
}
