package await

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

const service = "tcp 10.0.0.1:80"

var readyDaemon = api.Reconnector{IsReady: func(context.Context) bool { return true }}

func statusOf(s status.ServiceStatus, servers ...status.ServerStatus) status.Status {
	s.Service, s.Servers = service, servers
	return status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{s}}}}
}

// drained returns so many servers that have left the table.
func drained(count int) (servers []status.ServerStatus, keys []status.ServerKey) {
	for n := range count {
		addr := fmt.Sprintf("10.1.%d.%d:80", n/250, n%250+1)
		servers = append(servers, status.ServerStatus{Addr: addr, AdminState: &model.AdminState{Kind: model.AdminDrain, Out: time.Now()}})
		keys = append(keys, status.ServerKey{Service: service, Addr: addr})
	}
	return servers, keys
}

func TestEachLookReadsTheStatusOnceForAllServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		servers, keys := drained(50)
		servers[0].AdminState.Out, servers[1].AdminState = time.Time{}, nil
		reads, reached := 0, 0
		wait := Wait{Goal: Removed, Daemon: readyDaemon, Reached: func(Server) { reached++ }, Read: func(context.Context) (Reading, error) {
			reads++
			return NewReading(statusOf(status.ServiceStatus{}, servers...)), nil
		}}
		ctx, cancel := context.WithTimeout(t.Context(), 3*pollEvery-time.Millisecond)
		defer cancel()
		const want = "10.1.0.1:80 in tcp 10.0.0.1:80: timed out; the removal continues, with 0 active connections\n" +
			"10.1.0.2:80 in tcp 10.0.0.1:80: it was resumed, or removed from the policy"
		if err := wait.For(ctx, keys).Of(keys); err == nil || err.Error() != want || reads != 3 || reached != 48 {
			t.Errorf("%d reads, %d servers are done, and the error is:\n%v", reads, reached, err)
		}
	})
}

func TestWhatAResumeWaitsFor(t *testing.T) {
	const addr = "192.168.0.1:80"
	serving := status.ServiceStatus{Members: []status.MemberStatus{{Addr: addr, Weight: 1}}}
	rejected := serving
	rejected.Differs, rejected.Problem = []string{"+ tcp 10.0.0.1:80 -> " + addr + " nat"}, "no memory"
	up := status.ServerStatus{Addr: addr, State: model.StateUp}
	for _, tt := range []struct {
		service status.ServiceStatus
		server  status.ServerStatus
		want    string
	}{
		{serving, status.ServerStatus{Addr: addr, State: model.StateUp, Serving: true}, ""},
		{rejected, status.ServerStatus{Addr: addr, State: model.StateUp, Serving: true}, ""},
		{status.ServiceStatus{Monitor: true}, up, ""},
		{serving, status.ServerStatus{Addr: addr, State: model.StateDown, Reason: "status 500"}, "it is down: status 500"},
		{status.ServiceStatus{}, status.ServerStatus{Addr: addr, State: model.StateUp, Standby: true}, "it is up, but the policy gives it no clients"},
		{serving, status.ServerStatus{Addr: addr, Checks: []status.CheckStatus{{Runs: 1, Outcome: "pass"}}}, "its health checks have no new result yet"},
		{serving, status.ServerStatus{Addr: addr, Checks: []status.CheckStatus{{Runs: 2, Outcome: "fail", Reason: "refused"}}}, "its health check has not passed: refused"},
		{status.ServiceStatus{}, up, "it is up, but has no weight in the IPVS table"},
		{rejected, up, "it is up, but the data plane has rejected the change: no memory"},
	} {
		if got, err := InRotation(NewReading(statusOf(tt.service, tt.server)).server(status.ServerKey{Service: service, Addr: addr})); got != tt.want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, tt.want)
		}
	}
}

// BenchmarkWait waits for all servers of a status, which it decodes as the client does. The cost for each server must
// not grow with their number.
func BenchmarkWait(b *testing.B) {
	for _, size := range []int{500, 2000, 8000} {
		b.Run(fmt.Sprint("servers=", size), func(b *testing.B) {
			servers, keys := drained(size)
			text, err := json.Marshal(statusOf(status.ServiceStatus{}, servers...))
			if err != nil {
				b.Fatal(err)
			}
			wait := Wait{Goal: Removed, Daemon: readyDaemon, Read: func(context.Context) (Reading, error) {
				all, err := status.ReadJSON(strings.NewReader(string(text)))
				return NewReading(all), err
			}}
			b.ReportAllocs()
			for b.Loop() {
				if err := wait.For(b.Context(), keys).Of(keys); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/server")
		})
	}
}

func TestTheDrainOfARemovedServerEndsWhenItDisappears(t *testing.T) {
	const addr = "192.168.0.1:80"
	for name, tt := range map[string]struct {
		service          status.ServiceStatus
		isPending, fails bool
	}{
		"draining": {service: status.ServiceStatus{Removed: []status.ServerStatus{{Addr: addr, AdminState: &model.AdminState{}}}}, isPending: true},
		"resumed":  {service: status.ServiceStatus{Draining: []status.DrainStatus{{Addr: addr}}}, fails: true},
		"gone":     {},
	} {
		reading := NewReading(status.Status{})
		reading.AddRemoved(&tt.service, []request.Result{{Server: addr, Removed: true}})

		pending, err := Removed(reading.server(status.ServerKey{Addr: addr}))

		if (pending != "") != tt.isPending || (err != nil) != tt.fails {
			t.Errorf("%s: got %q, %v", name, pending, err)
		}
	}
}
