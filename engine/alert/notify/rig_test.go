package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/luatest"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/joblib"
)

// The tests of package notify run a notifier without an engine, so they are quick. Those in the files policy_*_test.go
// load whole policies, to test what depends on the engine or on the loader.

// LuaModule returns the Lua module notify, with which the tests declare their notifiers. That module imports this
// package, so rig_lua_test.go supplies it.
var LuaModule func(h *host.Host, L *lua.LState, declare func(*Notifier, *args.Fields)) *lua.LTable

// serviceKeys has the virtual servers of the policy in a rig, by name.
var serviceKeys = map[string]ipvs.ServiceKey{
	"shop": ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80")),
	"blog": ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.2:80")),
}

// These are errors of a receiver. The first would hit any message, and the second rejects the content of one.
var (
	errUnreachable = unsentError{errors.New("unreachable")}
	errBadRequest  = &statusError{status: http.StatusBadRequest}
)

// These are the roles that the director of a rig can have in a VRRP pair.
var (
	asMaster         = vrrp.Status{ID: 1, State: vrrp.Master}
	asBackup         = vrrp.Status{ID: 1, State: vrrp.Backup, Master: netip.MustParseAddr("10.0.0.9")}
	withoutAnyMaster = vrrp.Status{ID: 1, State: vrrp.Backup}
)

// A rig runs one notifier against a list of problems that the test edits, and records what the notifier sends. It
// takes the place of the engine and of the receiver.
type rig struct {
	// Controller is nil. It is embedded because the host accepts only a whole controller, of which a notifier uses
	// just Problems and Subjects.
	model.Controller

	t     *testing.T
	bench *luatest.Bench

	// start is the moment from which runUntil and the transcript count the time.
	start time.Time

	// notifier is the one that was declared last, fields has its Lua fields, and configErrors the errors in them.
	notifier     *Notifier
	fields       string
	configErrors []string

	// list and subjects are the problems and the servers that an engine would report.
	list     atomic.Pointer[model.ProblemList]
	subjects []history.Subject

	// subjectsErr is the error of Subjects, which a real engine returns while it stops.
	subjectsErr error

	// respond returns the receiver's response to a message. If it is nil, every message is accepted.
	respond func(context.Context, Notification) error

	// transcript has one line for each attempt to send a message: its time, its subject, and FAILED unless it arrived.
	transcript []string

	// accepted has the messages that have arrived.
	accepted []Notification

	// runErr is the result of the last call of Run.
	runErr error
}

// newRig returns a rig without a notifier. Its director is lb1, and each virtual server has the real servers web1 to
// web3.
func newRig(t *testing.T) *rig {
	r := &rig{t: t, bench: luatest.New(t), start: time.Now()}
	notified := model.Notified{Policies: map[string]bool{"other.lua": true}, Services: map[string]bool{"other": true}}
	r.list.Store(&model.ProblemList{Version: 1, Director: "lb1", Complete: true, Notified: notified})
	r.bench.Host.Handle.Connect(r)

	for name, key := range serviceKeys {
		subject := history.Subject{Service: key.String(), Name: name}
		r.subjects = append(r.subjects, subject)
		for number := 1; number <= 3; number++ {
			outage := serverDown(name, number)
			subject.Server = outage.Server
			subject.Addr = outage.Addr
			r.subjects = append(r.subjects, subject)
		}
	}
	return r
}

// withNotifier runs a test in virtual time, with a rig whose notifier has the given Lua fields.
func withNotifier(t *testing.T, fields string, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.load(fields)
		test(t, r)
	})
}

// Problems implements [model.SurveyingController].
func (r *rig) Problems() *model.ProblemList { return r.list.Load() }

// Subjects implements [model.SurveyingController].
func (r *rig) Subjects(context.Context, map[string]bool) ([]history.Subject, error) {
	return r.subjects, r.subjectsErr
}

// mustDeclare evaluates a Lua expression that declares a notifier, as a new version of the policy would. The store
// stays the same. The Lua global "note" gets the result, which is the function that adds a note.
func (r *rig) mustDeclare(expression string) {
	r.t.Helper()
	L := r.bench.VM.State()
	L.SetGlobal("notify", LuaModule(r.bench.Host, L, r.register))
	r.bench.Must(r.t, "note = "+expression)
	if len(r.configErrors) > 0 {
		r.t.Fatalf("got the configuration errors %q, want none", r.configErrors)
	}
}

// register completes the declaration of a notifier, as the loader of policies does.
func (r *rig) register(n *Notifier, f *args.Fields) {
	r.notifier = n
	n.Pause = joblib.PauseSwitch{Values: n.storedValues(), Kind: model.PauseNotifier, Name: "pager"}
	for _, mistake := range f.Done() {
		r.configErrors = append(r.configErrors, mistake.Text)
	}

	var services []model.Service
	for name, key := range serviceKeys {
		services = append(services, model.Service{Name: name, Spec: ipvs.Service{ServiceKey: key}})
	}
	if err := n.Watch(services); err != nil {
		r.configErrors = append(r.configErrors, err.Error())
	}
}

// load declares a notifier with some Lua fields, and makes the rig its receiver.
func (r *rig) load(fields string) {
	r.t.Helper()
	r.fields = fields
	r.mustDeclare("notify.call { function() end, " + fields + " }")
	r.notifier.sendToReceiver = r.receive
}

// reload replaces the notifier by an equal one, which knows only what was saved. A restart has the same effect.
func (r *rig) reload() {
	r.t.Helper()
	r.load(r.fields)
}

// receive records an attempt to send a message, and returns the receiver's response.
func (r *rig) receive(ctx context.Context, m Notification) error {
	subject := m.headline
	if subject == "" {
		// A batch has no headline. Its text has one line for each alert.
		subject = strings.ReplaceAll(m.Text, "\n", " | ")
	}
	entry := fmt.Sprintf("%v %s", time.Since(r.start), withoutTimes(subject))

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

// failWith makes the receiver return an error for every message.
func (r *rig) failWith(err error) {
	r.respond = func(context.Context, Notification) error { return err }
}

// acceptAll makes the receiver accept every message again.
func (r *rig) acceptAll() { r.respond = nil }

// editList publishes a new version of the list of problems.
func (r *rig) editList(edit func(*model.ProblemList)) {
	list := *r.list.Load()
	list.Version++
	edit(&list)
	r.list.Store(&list)
}

// setOpen replaces the open problems.
func (r *rig) setOpen(problems ...problem.Problem) {
	r.editList(func(list *model.ProblemList) { list.Open = problems })
}

// endProblems leaves no problem open.
func (r *rig) endProblems() { r.setOpen() }

// become gives the director a role in a VRRP pair.
func (r *rig) become(role vrrp.Status) {
	r.useVIPs(func() []vrrp.Status { return []vrrp.Status{role} })
}

// useVIPs replaces the state of the VIPs, for the notifier and its later versions.
func (r *rig) useVIPs(vips func() []vrrp.Status) {
	r.bench.Host.VIPs = vips
	if r.notifier != nil {
		r.notifier.env.VIPs = vips
	}
}

// removeServers makes the real servers disappear from the policy.
func (r *rig) removeServers() {
	r.subjects = slices.DeleteFunc(r.subjects, func(s history.Subject) bool { return s.Addr != "" })
}

// runUntil calls Run at its interval, until the given time after the start of the test.
func (r *rig) runUntil(elapsed time.Duration) {
	for time.Since(r.start) < elapsed {
		r.runErr = r.notifier.Run(r.t.Context())
		time.Sleep(r.notifier.Interval())
	}
}

// wantTranscript checks all attempts to send a message so far.
func (r *rig) wantTranscript(want ...string) {
	r.t.Helper()
	if diff := cmp.Diff(want, r.transcript); diff != "" {
		r.t.Errorf("messages (-want +got):\n%s", diff)
	}
}

// mustHaveAccepted returns the messages that have arrived, and ends the test if their number is not the wanted one.
func (r *rig) mustHaveAccepted(want int) []Notification {
	r.t.Helper()
	if len(r.accepted) != want {
		r.t.Fatalf("got %d accepted messages, want %d; the attempts were %q", len(r.accepted), want, r.transcript)
	}
	return r.accepted
}

// A scenario tests one rule by the messages that a notifier sends.
type scenario struct {
	rule string

	// fields has the Lua fields of the notifier. By default it gathers for 10 seconds, pauses for a minute after a
	// message, and runs every 2.5 seconds. A critical problem is then sent when it is 7.5 seconds old.
	fields string

	script func(*rig)

	// want is the transcript of the rig. If it is empty, nothing may be sent.
	want []string
}

// runScenarios runs each script in virtual time, and then lets the notifier run until ten minutes have passed in total.
func runScenarios(t *testing.T, scenarios []scenario) {
	for _, s := range scenarios {
		t.Run(s.rule, func(t *testing.T) {
			withNotifier(t, s.fields, func(_ *testing.T, r *rig) {
				s.script(r)
				r.runUntil(10 * time.Minute)

				r.wantTranscript(s.want...)
			})
		})
	}
}

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d [\w+-]+`)

// withoutTimes replaces each time in a message by the word TIME, because it depends on the time zone.
func withoutTimes(text string) string { return timestamp.ReplaceAllString(text, "TIME") }

// wantContains checks that got has want in it.
func wantContains(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

// wantError checks that an error has some text in it, or that there is no error if the text is empty.
func wantError(t *testing.T, got error, want string) {
	t.Helper()
	switch {
	case got == nil && want != "":
		t.Errorf("got no error, want one with %q", want)
	case got != nil && want == "":
		t.Errorf("got the error %q, want none", got)
	case got != nil:
		wantContains(t, got.Error(), want)
	}
}
