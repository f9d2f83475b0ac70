package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/await"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// recordingSite is a [Daemon] whose servers drain and recover at once. It records the steps of a roll.
type recordingSite struct {
	services []status.ServiceStatus
	fails    string // the step that does, or "drained SERVICE" or "healthy SERVICE" for a wait that never ends
	steps    []string
}

// serviceOf reads servers such as "10.0.0.1:80", "10.0.0.1:80 down" and "10.0.0.1:80 standby".
func serviceOf(name string, servers ...string) status.ServiceStatus {
	service := status.ServiceStatus{Service: name, Name: name, Settled: true}
	for _, text := range servers {
		addr, state, _ := strings.Cut(text, " ")
		s := status.ServerStatus{Name: addr, Addr: addr, State: model.StateUp, Health: model.StateUp, Serves: 1, Serving: true}
		if state != "" {
			s.State, s.Health, s.Serving, s.Standby = model.StateDown, model.StateDown, false, state == "standby"
		}
		service.Servers = append(service.Servers, s)
	}
	return service
}

// withSpares tags the servers as rolled, and adds as many others, so that keep holds.
func withSpares(services []status.ServiceStatus) []status.ServiceStatus {
	services = slices.Clone(services)
	for i, service := range services {
		services[i].Servers = nil
		for n, s := range service.Servers {
			s.Tags = map[string]any{"rolled": "yes"}
			services[i].Servers = append(services[i].Servers, s, serviceOf("", fmt.Sprintf("10.0.9.%d:80", n+1)).Servers[0])
		}
	}
	return services
}

func (d *recordingSite) step(words ...string) error {
	step := strings.Join(words, " ")
	if step == d.fails {
		return errors.New("it fails")
	}
	d.steps = append(d.steps, step)
	return nil
}

func (d *recordingSite) Status(context.Context) (status.Status, error) {
	services := slices.Clone(d.services)
	for i := range services {
		services[i].Servers = slices.Clone(services[i].Servers)
	}
	return status.Status{Policies: []status.PolicyStatus{{Services: services}}}, nil
}

func (d *recordingSite) Command(_ context.Context, cmd request.Command) ([]request.Result, error) {
	if cmd.Do != request.DoDrain && cmd.Do != request.DoResume {
		return nil, errors.New("this mock knows no leases")
	}
	words := []string{"resume", cmd.Service}
	switch {
	case cmd.Do == request.DoDrain && cmd.Owner == Stopped:
		words = []string{"leave out", cmd.Service}
	case cmd.Do == request.DoDrain:
		words = []string{"drain", cmd.Service, "keep", cmd.Keep}
	}
	if cmd.Sessions {
		words = append(words, "with sessions")
	}
	if err := d.step(words...); err != nil {
		return nil, err
	}
	for i := range d.services {
		service := &d.services[i]
		service.Servers = slices.Clone(service.Servers)
		for j, s := range service.Servers {
			if _, isMeant := slices.BinarySearch(cmd.Servers, s.Addr); isMeant && service.Service == cmd.Service {
				d.apply(cmd, &service.Servers[j])
			}
		}
	}
	return nil, nil
}

func (d *recordingSite) apply(cmd request.Command, s *status.ServerStatus) {
	s.AdminState = nil
	if cmd.Do == request.DoDrain {
		s.AdminState = &model.AdminState{Kind: model.AdminDrain, Owner: ownerNamed(cmd.Owner), Out: time.Now()}
	}
	switch {
	case cmd.Do == request.DoDrain && d.fails == "drained "+cmd.Service:
		s.AdminState.Out = time.Time{}
	case cmd.Do == request.DoResume && d.fails == "healthy "+cmd.Service:
		s.State = model.StateDown
	}
}

func TestStepsOfARoll(t *testing.T) {
	type services = []status.ServiceStatus
	www, api := serviceOf("www", "10.0.0.1:80"), serviceOf("api", "10.0.0.1:81", "10.0.0.2:81")
	reserved := api
	reserved.Keep = "1"
	const (
		alone, both = "drain www keep 50%, update 10.0.0.1:80, resume www", "drain www keep 50%, drain api keep 50%, "
		bothUpdated = both + "update 10.0.0.1:80, resume www, resume api"
		bothLeftOut = "leave out www, leave out api"
	)
	for name, c := range map[string]struct {
		services    services
		options     Options
		fails, want string
	}{
		"the machine has another service": {services{www, api}, Options{}, "", bothUpdated},
		"another machine has it":          {services{www, serviceOf("api", "10.0.0.2:80")}, Options{}, "", alone},
		"only this service":               {services{www, api}, Options{ServiceOnly: true}, "", alone},
		"the other service was down":      {services{www, serviceOf("api", "10.0.0.1:81 down")}, Options{}, "", bothUpdated},
		"it does not drain":               {services{www, api}, Options{}, "drained api", both + "resume www, resume api"},
		"the update fails":                {services{www}, Options{}, "update 10.0.0.1:80", "drain www keep 50%, leave out www"},
		"the other does not come back":    {services{www, api}, Options{}, "healthy api", bothUpdated + ", " + bothLeftOut},
		"each service has its keep":       {services{www, reserved}, Options{}, "drain api keep 1", "drain www keep 50%, resume www"},
		"the option overrides it":         {services{www, reserved}, Options{Keep: "2"}, "drain api keep 2", "drain www keep 2, resume www"},
		"a dry run":                       {services{www}, Options{DryRun: true}, "", ""},
		"it waits for sessions": {
			services{www}, Options{Sessions: true}, "", "drain www keep 50% with sessions, update 10.0.0.1:80, resume www",
		},
		"each port is an instance": {
			services{serviceOf("www", "10.0.0.1:80", "10.0.0.1:81"), api}, Options{}, "update 10.0.0.1:81", alone + ", " + both + bothLeftOut,
		},
		"a server that is down goes first": {
			services{serviceOf("www", "10.0.0.1:80", "10.0.0.2:80 down")}, Options{Batch: 2}, "update 10.0.0.2:80", "drain www keep 50%, leave out www",
		},
		"a standby shares no batch with the primary": {
			services{serviceOf("www", "10.0.0.1:80", "10.0.0.2:80 standby")}, Options{Batch: 2}, "update 10.0.0.2:80", "drain www keep 50%, leave out www",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				daemon, o := &recordingSite{services: withSpares(c.services), fails: c.fails}, c.options
				o.Tags = map[string]string{"rolled": "yes"}
				o.Service, o.Batch, o.Timeout, o.Unchecked, o.Progress = "www", cmp.Or(o.Batch, 1), time.Minute, true, io.Discard
				o.Update = func(_ context.Context, s Server) error { return daemon.step("update", s.Addr) }
				err := Run(t.Context(), daemon, o)
				if got := strings.Join(daemon.steps, ", "); got != c.want || (err != nil) != (c.fails != "") {
					t.Errorf("got  %s\nwant %s\nerror: %v", got, c.want, err)
				}
			})
		})
	}
}

// BenchmarkRoll reports the CPU time for each server, which must not grow with their number. A roll has four batches.
func BenchmarkRoll(b *testing.B) {
	for _, kind := range []string{"roll", "dry-run"} {
		for _, size := range []int{500, 2000, 8000} {
			b.Run(fmt.Sprintf("%s/servers=%d", kind, size), func(b *testing.B) {
				var addrs []string
				for n := range size {
					addrs = append(addrs, fmt.Sprintf("10.1.%d.%d:80", n/250, n%250+1))
				}
				o := Options{Service: "www", Batch: size / 4, Timeout: time.Minute, Unchecked: true, Progress: io.Discard}
				o.Update = func(context.Context, Server) error { return nil }
				if kind == "dry-run" {
					o.DryRun, o.Batch = true, 1
				}
				b.ReportAllocs()
				before := cpuTime(b)
				for b.Loop() {
					if err := Run(b.Context(), &recordingSite{services: []status.ServiceStatus{serviceOf("www", addrs...)}}, o); err != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N*size), "cpu-ns/server")
			})
		}
	}
}

// cpuTime leaves out the pauses between the looks of a roll.
func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestWhatARollLeavesAlone(t *testing.T) {
	for owner, want := range map[model.Owner]string{
		"window backup":       "skipping 10.0.0.2:80: it is kept out by window backup",
		"operator roll-other": "another roll has drained 10.0.0.2:80",
		"operator " + Stopped: "would update 10.0.0.2:80\nwould update 10.0.0.1:80",
	} {
		www := serviceOf("www", "10.0.0.1:80", "10.0.0.2:80")
		www.Servers[1].AdminState = &model.AdminState{Kind: model.AdminDrain, Owner: owner}
		var progress strings.Builder
		o := Options{Service: "www", Batch: 1, Unchecked: true, DryRun: true, Progress: &progress}
		err := Run(t.Context(), &recordingSite{services: []status.ServiceStatus{www}}, o)
		if got := fmt.Sprint(progress.String(), err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", owner, got, want)
		}
	}
}

func TestRollsThatDoNotBegin(t *testing.T) {
	daemon := &recordingSite{services: []status.ServiceStatus{serviceOf("www", "10.0.0.1:80"), serviceOf("empty"), serviceOf("twice"), serviceOf("twice")}}
	for service, want := range map[string]string{"www": "no health check", "empty": "has no servers", "twice": "matches several", "api": "unknown"} {
		err := Run(t.Context(), daemon, Options{Service: service, Batch: 1, DryRun: true, Progress: io.Discard})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", service, err, want)
		}
	}
}

func TestATimeoutIsOneSentence(t *testing.T) {
	timeout := await.Timeout{ServerKey: status.ServerKey{Service: "tcp 10.0.0.1:80"}, Pending: "it is down: connection refused"}

	got := explainWait(timeout).Error()

	if want := "it did not come back before the timeout; in tcp 10.0.0.1:80 it is down: connection refused"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
