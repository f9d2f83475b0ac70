package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine"
	"luavs/engine/model"
)

// recordingSite is a [Daemon] whose status never changes. It records the steps of a roll with batches of one.
type recordingSite struct {
	services []engine.ServiceStatus
	fails    string // the step that does
	steps    []string
}

// serviceOf reads servers such as "10.0.0.1:80" and "10.0.0.1:80 down".
func serviceOf(name string, servers ...string) engine.ServiceStatus {
	service := engine.ServiceStatus{Service: name, Name: name, Settled: true}
	for _, text := range servers {
		addr, isDown := strings.CutSuffix(text, " down")
		s := engine.ServerStatus{Name: addr, Addr: addr, State: engine.StateUp}
		if isDown {
			s.State = engine.StateDown
		}
		service.Servers = append(service.Servers, s)
	}
	return service
}

func (d *recordingSite) step(words ...string) error {
	step := strings.Join(words, " ")
	if step == d.fails {
		return errors.New("it fails")
	}
	d.steps = append(d.steps, step)
	return nil
}

func (d *recordingSite) Status(context.Context) (engine.Status, error) {
	return engine.Status{Policies: []engine.PolicyStatus{{Services: d.services}}}, nil
}

func (d *recordingSite) Order(_ context.Context, o engine.Order) ([]engine.Ordered, error) {
	if o.Owner == Stopped {
		return nil, d.step("leave out", o.Service)
	}
	return nil, d.step("drain", o.Service, "keep", o.Keep)
}

func (d *recordingSite) WaitDrained(_ context.Context, o engine.Ordered) error {
	return d.step("drained", o.Service)
}

func (d *recordingSite) WaitHealthy(_ context.Context, o engine.Ordered) error {
	return d.step("healthy", o.Service)
}

func TestStepsOfARoll(t *testing.T) {
	type services = []engine.ServiceStatus
	www, api := serviceOf("www", "10.0.0.1:80"), serviceOf("api", "10.0.0.1:81", "10.0.0.2:81")
	reserved := api
	reserved.Keep = "1"
	const alone, both = "drain www keep 50%, drained www, update 10.0.0.1:80, healthy www", "drain www keep 50%, drain api keep 50%, "
	for name, c := range map[string]struct {
		services    services
		options     Options
		fails, want string
	}{
		"the machine has another service": {services{www, api}, Options{}, "", both + "drained www, drained api, update 10.0.0.1:80, healthy www, healthy api"},
		"another machine has it":          {services{www, serviceOf("api", "10.0.0.2:80")}, Options{}, "", alone},
		"only this service":               {services{www, api}, Options{ServiceOnly: true}, "", alone},
		"the other service was down":      {services{www, serviceOf("api", "10.0.0.1:81 down")}, Options{}, "", both + "drained www, drained api, update 10.0.0.1:80, healthy www"},
		"it does not drain":               {services{www, api}, Options{}, "drained api", both + "drained www, leave out www, leave out api"},
		"the update fails":                {services{www}, Options{}, "update 10.0.0.1:80", "drain www keep 50%, drained www, leave out www"},
		"the other does not come back":    {services{www, api}, Options{}, "healthy api", both + "drained www, drained api, update 10.0.0.1:80, healthy www, leave out www, leave out api"},
		"each service has its keep":       {services{www, reserved}, Options{}, "drain api keep 1", "drain www keep 50%"},
		"the option overrides it":         {services{www, reserved}, Options{Keep: "2"}, "drain api keep 2", "drain www keep 2"},
		"a dry run":                       {services{www}, Options{DryRun: true}, "", ""},
		"each port is an instance": {
			services{serviceOf("www", "10.0.0.1:80", "10.0.0.1:81"), api}, Options{}, "update 10.0.0.1:81",
			alone + ", " + both + "drained www, drained api, leave out www, leave out api",
		},
		"a server that is down goes first": {
			services{serviceOf("www", "10.0.0.1:80", "10.0.0.2:80 down")}, Options{Batch: 2}, "update 10.0.0.2:80",
			"drain www keep 50%, drained www, leave out www",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				daemon, o := &recordingSite{services: slices.Clone(c.services), fails: c.fails}, c.options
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

func TestWhatARollLeavesAlone(t *testing.T) {
	for owner, want := range map[model.Owner]string{
		"window backup":       "skipping 10.0.0.2:80: it is kept out by window backup",
		"operator roll-other": "another roll has drained 10.0.0.2:80",
		"operator " + Stopped: "would update 10.0.0.2:80\nwould update 10.0.0.1:80",
	} {
		www := serviceOf("www", "10.0.0.1:80", "10.0.0.2:80")
		www.Servers[1].Mark = &model.Mark{Kind: model.MarkDrain, Owner: owner}
		var progress strings.Builder
		o := Options{Service: "www", Batch: 1, Unchecked: true, DryRun: true, Progress: &progress}
		err := Run(t.Context(), &recordingSite{services: []engine.ServiceStatus{www}}, o)
		if got := fmt.Sprint(progress.String(), err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", owner, got, want)
		}
	}
}

func TestRollsThatDoNotBegin(t *testing.T) {
	daemon := &recordingSite{services: []engine.ServiceStatus{serviceOf("www", "10.0.0.1:80"), serviceOf("empty"), serviceOf("twice"), serviceOf("twice")}}
	for service, want := range map[string]string{"www": "no health check", "empty": "has no servers", "twice": "matches several", "api": "unknown"} {
		err := Run(t.Context(), daemon, Options{Service: service, Batch: 1, DryRun: true, Progress: io.Discard})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", service, err, want)
		}
	}
}
