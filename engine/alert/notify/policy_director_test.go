//go:build !mutate

package notify_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/alert/notify"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
	"luavs/engine/store"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

var (
	wantContains = notify.WantContains
	wantError    = notify.WantError
	withoutTimes = notify.WithoutTimes
)

// chatWebhook declares a notifier with the default timing.
const chatWebhook = `notify.webhook { url = "http://chat/" }`

// hostileReason is why the servers of shop are down. It has markup that a receiver must not interpret.
const hostileReason = `[click](http://example.org) <at>all</at> {{DATE(2020-01-01T00:00:00Z)}} "x"`

// shop declares a virtual server with the given real servers, whose names must be web1, web2 and so on. It also has a
// server that never fails, so the outage of the others is only a warning.
func shop(servers ...string) string { return shopWith(`real_server "192.168.0.99:80",`, servers) }

// shopWithoutSpare is like shop, but has only the given servers, so the outage of all of them is critical.
func shopWithoutSpare(servers ...string) string { return shopWith("", servers) }

// shopWith declares the virtual server shop with some further Lua fields. Each of its servers is down while the store
// has a value with the server's name; see [director.fail].
func shopWith(fields string, servers []string) string {
	for _, name := range servers {
		number := strings.TrimPrefix(name, "web")
		fields += fmt.Sprintf(` real_server "192.168.0.%s:80" { name = %q },`, number, name)
	}
	return fmt.Sprintf(`virtual_server "10.0.0.1:80" {
		name = "shop",
		check = check.lua {
			every = "1s", timeout = "1m", rise = 1, fall = 1,
			function(rs) return not store.get(rs.name), %q end,
		},
		%s
	}
	`, hostileReason, fields)
}

// A director runs the policy shop.lua with a real engine and a simulated kernel. A test may change the first group of
// fields before it calls start.
type director struct {
	options policy.Options

	// name is what the flag --director would set.
	name string

	// findings takes the place of the diagnosis.
	findings func() []status.Finding

	// vips takes the place of VRRP. It is nil for a director that is not part of a pair.
	vips func() []vrrp.Status

	// savesState makes the engine continue after a restart where it stopped, as it does in the daemon. Notifiers save
	// their own state in any case.
	savesState bool

	t      *testing.T
	logged servertest.LogText
	engine *control.Engine
	policy *policy.Policy

	// stop ends the engine and closes the policy.
	stop func()
}

// realNetwork is the absence of a simulated world. With it, the messages of a director really go out.
var realNetwork *host.Mocks

// newDirector returns a director that has yet to be started. The world takes the place of the network.
func newDirector(t *testing.T, mocks *host.Mocks) *director {
	d := &director{t: t, stop: func() {}, findings: func() []status.Finding { return nil }}
	d.options = policy.Options{
		Log:    slog.New(slog.NewTextHandler(&d.logged, nil)),
		Kernel: ipvs.NewMemory(),
		Store:  store.Volatile(),
		Allow:  luatest.Everything,
		Mocks:  mocks,
	}
	t.Cleanup(func() { d.stop() })
	return d
}

// startDirector returns a director that runs a policy until the test ends.
func startDirector(t *testing.T, mocks *host.Mocks, source string) *director {
	t.Helper()
	d := newDirector(t, mocks)
	d.start(source)
	return d
}

// start runs a new engine with a policy. The store and the kernel keep what an earlier engine has left in them.
func (d *director) start(source string) {
	d.t.Helper()
	d.policy = nil
	options := control.Options{
		Kernel:           d.options.Kernel,
		Log:              d.options.Log,
		DescribeDirector: func(s *status.Status) { s.Director, s.Findings = d.name, d.findings() },
	}
	if d.savesState {
		options.Store = d.options.Store
	}
	d.engine = control.New(options)

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { d.engine.Run(ctx) })
	d.stop = func() {
		cancel()
		running.Wait()
		if d.policy != nil {
			d.policy.Close(context.Background())
		}
	}
	d.reload(source)
}

// restart stops the director, and starts it with a policy.
func (d *director) restart(source string) {
	d.t.Helper()
	d.stop()
	d.start(source)
}

// reload replaces the running policy.
func (d *director) reload(source string) {
	d.t.Helper()
	next := d.load("shop.lua", source)
	d.activate(next)

	if d.policy != nil {
		d.policy.Retire(d.t.Context())
	}
	d.policy = next
}

// load loads a policy file without activating it. The caller must close the result.
func (d *director) load(file, source string) *policy.Policy {
	d.t.Helper()
	p, err := policy.Load(d.t.Context(), file, []byte(source), d.options)
	if err != nil {
		d.t.Fatal(err)
	}
	for _, n := range p.Notifiers() {
		n.UseVIPs(d.vips)
	}
	return p
}

// activate gives a policy to the engine.
func (d *director) activate(p *policy.Policy) {
	d.t.Helper()
	if err := d.engine.Load(d.t.Context(), p.Config()); err != nil {
		d.t.Fatal(err)
	}
}

// order carries out the command of an operator.
func (d *director) order(o request.Submission) {
	d.t.Helper()
	if _, err := d.engine.Command(d.t.Context(), o); err != nil {
		d.t.Fatal(err)
	}
}

// fail makes the health checks of some servers fail. The checks of these tests look for the server's name in the store.
func (d *director) fail(servers ...string) {
	d.t.Helper()
	var never time.Time
	for _, name := range servers {
		if err := d.options.Store.Values("shop.lua").Set(name, []byte("true"), never); err != nil {
			d.t.Fatal(err)
		}
	}
}

// repair makes the health checks of some servers pass again.
func (d *director) repair(servers ...string) {
	for _, name := range servers {
		d.options.Store.Values("shop.lua").Delete(name)
	}
}

// advance lets virtual time pass, and waits until everything that is due has happened.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
