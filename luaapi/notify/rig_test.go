package notify

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/scripttest"
)

// These are the virtual servers of the policy in a rig.
var serviceKeys = map[string]string{"shop": "tcp 10.0.0.1:80", "blog": "tcp 10.0.0.2:80"}

// A rig runs one notifier against a list of problems that the test edits. It has no engine, and a fake receiver.
type rig struct {
	model.Controller

	t     *testing.T
	bench *scripttest.Bench
	start time.Time

	notifier     *Notifier
	configErrors []string

	list     atomic.Pointer[model.ProblemList]
	subjects []journal.Subject

	// respond is the receiver. If it is nil, every message is accepted.
	respond func(context.Context, notification) error

	// transcript has the time and the subject of each attempt, and accepted has the messages that have arrived.
	transcript []string
	accepted   []notification

	// runErr is the result of the last call of Run.
	runErr error
}

// newRig returns a rig without a notifier. Each virtual server has the real servers web1 to web3.
func newRig(t *testing.T) *rig {
	r := &rig{t: t, bench: scripttest.New(t), start: time.Now()}
	r.list.Store(&model.ProblemList{Version: 1, Director: "lb1", Complete: true})
	r.bench.Host.Handle.Connect(r)
	for name, key := range serviceKeys {
		r.subjects = append(r.subjects, journal.Subject{Service: key, Name: name})
		for number := 1; number <= 3; number++ {
			p := serverDown(name, number)
			r.subjects = append(r.subjects, journal.Subject{Service: key, Name: name, Server: p.Server, Addr: p.Addr})
		}
	}
	return r
}

func (r *rig) Problems() *model.ProblemList { return r.list.Load() }

func (r *rig) Subjects(context.Context, map[string]bool) ([]journal.Subject, error) {
	return r.subjects, nil
}

// declare runs Lua that declares a notifier, as a new version of the policy would. The store stays the same.
func (r *rig) declare(source string) {
	r.t.Helper()
	var services []model.Service
	for name, text := range serviceKeys {
		key, err := ipvs.ParseServiceKey(text)
		if err != nil {
			r.t.Fatal(err)
		}
		service := model.Service{Name: name}
		service.Spec.ServiceKey = key
		services = append(services, service)
	}

	L := r.bench.VM.State()
	L.SetGlobal("notify", Module(r.bench.Host, L, func(_ *lua.LState, n *Notifier, f *args.Fields) {
		r.notifier = n
		for _, mistake := range f.Done() {
			r.configErrors = append(r.configErrors, mistake.Text)
		}
		if err := n.Watch(services); err != nil {
			r.configErrors = append(r.configErrors, err.Error())
		}
	}))
	r.bench.Must(r.t, "note = "+source)
}

// load declares a notifier with some fields, and connects it to the fake receiver.
func (r *rig) load(fields string) {
	r.t.Helper()
	r.declare("notify.call { function() end, " + fields + " }")
	if len(r.configErrors) > 0 {
		r.t.Fatalf("got the configuration errors %q, want none", r.configErrors)
	}
	r.notifier.sendToReceiver = r.receive
}

// rigTimes matches the start of a critical problem, which depends on the time zone.
var rigTimes = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d [\w+-]+`)

func (r *rig) receive(ctx context.Context, m notification) error {
	subject := m.headline
	if subject == "" {
		subject = strings.ReplaceAll(m.Text, "\n", " | ")
	}
	entry := fmt.Sprintf("%v %s", time.Since(r.start), rigTimes.ReplaceAllString(subject, "TIME"))

	var err error
	if r.respond != nil {
		err = r.respond(ctx, m)
	}
	if err != nil {
		r.transcript = append(r.transcript, entry+" FAILED")
		return err
	}
	r.transcript = append(r.transcript, entry)
	r.accepted = append(r.accepted, m)
	return nil
}

// failWith makes the receiver return an error for every message, or accept all of them if the error is nil.
func (r *rig) failWith(err error) {
	r.respond = func(context.Context, notification) error { return err }
}

// edit publishes a new version of the list of problems.
func (r *rig) edit(change func(*model.ProblemList)) {
	list := *r.list.Load()
	list.Version++
	change(&list)
	r.list.Store(&list)
}

// open replaces the open problems.
func (r *rig) open(problems ...model.Problem) {
	r.edit(func(list *model.ProblemList) { list.Open = problems })
}

// runUntil calls Run at its interval until the given time after the start of the test.
func (r *rig) runUntil(elapsed time.Duration) {
	for time.Since(r.start) < elapsed {
		r.runErr = r.notifier.Run(r.t.Context())
		time.Sleep(r.notifier.Interval())
	}
}

// removeServers makes the real servers disappear from the policy.
func (r *rig) removeServers() {
	r.subjects = slices.DeleteFunc(r.subjects, func(s journal.Subject) bool { return s.Addr != "" })
}

func (r *rig) wantTranscript(want ...string) {
	r.t.Helper()
	if diff := cmp.Diff(want, r.transcript); diff != "" {
		r.t.Errorf("messages (-want +got):\n%s", diff)
	}
}

// wantError checks that an error contains some text, or that there is no error if the text is empty.
func wantError(t *testing.T, got error, want string) {
	t.Helper()
	if want != "" {
		wantText(t, got, want)
	} else if got != nil {
		t.Errorf("got the error %q, want none", got)
	}
}

// A scenario is a rule of the notifier. Its script runs in virtual time, and want has the resulting transcript.
type scenario struct {
	rule   string
	fields string
	script func(*rig)
	want   []string
}

// runScenarios runs each script, and then lets the notifier run until ten minutes have passed in total.
func runScenarios(t *testing.T, scenarios []scenario) {
	for _, s := range scenarios {
		t.Run(s.rule, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.load(s.fields)

				s.script(r)
				r.runUntil(10 * time.Minute)

				r.wantTranscript(s.want...)
			})
		})
	}
}

// serviceProblem returns a problem of a virtual server that begins now.
func serviceProblem(name model.ProblemName, service, evidence string) model.Problem {
	p := model.NewProblem(name, evidence)
	p.Policy = "test.lua"
	p.Service, p.ServiceName = serviceKeys[service], service
	p.Since = time.Now()
	return p
}

// serverDown returns the warning that the real server web1, web2 and so on is down.
func serverDown(service string, number int) model.Problem {
	p := serviceProblem(model.ProblemServerDown, service, "refused")
	p.Server = fmt.Sprintf("web%d", number)
	p.Addr = fmt.Sprintf("192.168.%d.%d:80", number/256, number%256)
	return p
}

// serviceDown returns the critical problem that a virtual server does not serve its clients.
func serviceDown(service string) model.Problem {
	p := serviceProblem(model.ProblemServiceAffected, service, "all down")
	p.Effect = "has no server"
	return p
}

// noRoute returns a critical finding that affects some virtual servers.
func noRoute(services ...string) model.Problem {
	p := model.NewProblem("no-route", "none found")
	p.Effect = "A route is missing."
	p.Advice = "Add it."
	p.Services = services
	p.Since = time.Now()
	return p
}
