//go:build !mutate

package notify_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine"
	"luavs/engine/logtest"
	"luavs/engine/state"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi"
	"luavs/luaapi/host"
	"luavs/luaapi/scripttest"
)

// hostile is the reason why the servers of these tests are down.
const hostile = `[click](http://example.org) <at>all</at> {{DATE(2020-01-01T00:00:00Z)}} "x"`

// shop declares a virtual server. A server is down while the store has its name.
func shop(servers ...string) string {
	text := fmt.Sprintf(`virtual_server "10.0.0.1:80" { name = "shop", check = check.lua { every = "1s", timeout = "1m", rise = 1, fall = 1,
		function(rs) return not store.get(rs.name), [==[%s]==] end }, real_server "192.168.0.99:80",`, hostile)
	for _, name := range servers {
		text += fmt.Sprintf(` real_server "192.168.0.%s:80" { name = %q },`, strings.TrimPrefix(name, "web"), name)
	}
	return text + "}\n"
}

// A director runs a policy on a kernel in memory.
type director struct {
	*testing.T
	options luaapi.Options
	logged  logtest.Text
	engine  *engine.Engine
	policy  *luaapi.Policy
	stop    func()

	name       string               // as --director gives it
	vips       func() []vrrp.Status // stands in for VRRP; may be nil
	savesState bool                 // the engine continues where it stopped, as in the daemon
}

// newDirector returns a running director. With a nil world, its messages really go out.
func newDirector(t *testing.T, world *host.World, source string) *director {
	d := &director{T: t}
	d.options = luaapi.Options{
		Log: slog.New(slog.NewTextHandler(&d.logged, nil)), Kernel: ipvs.NewMemory(), Store: state.Volatile(),
		Allow: scripttest.Everything, World: world,
	}
	d.start(source)
	t.Cleanup(func() { d.stop() })
	return d
}

func (d *director) start(source string) {
	d.engine, d.policy = engine.New(d.options.Kernel, d.options.Log), nil
	d.engine.UseDirector(func(s *engine.Status) { s.Director = d.name })
	if d.savesState {
		d.engine.UseKeeper(d.options.Store)
		d.engine.Journal().UseKeeper(d.options.Store.Records("journal"))
		d.engine.UseProblemKeeper(d.options.Store.Records("problems"))
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { d.engine.Run(ctx) })
	d.stop = func() {
		cancel()
		running.Wait()
		d.policy.Close(context.Background())
	}
	d.reload(source)
}

func (d *director) restart(source string) {
	d.stop()
	d.start(source)
}

func (d *director) reload(source string) {
	d.Helper()
	p, err := luaapi.Load(d.Context(), "shop.lua", []byte(source), d.options)
	if err != nil {
		d.Fatal(err)
	}
	for _, n := range p.Notifiers() {
		n.UseVIPs(d.vips)
	}
	if err := d.engine.Load(d.Context(), p.Config()); err != nil {
		d.Fatal(err)
	}
	if d.policy != nil {
		d.policy.Close(d.Context())
	}
	d.policy = p
}

func (d *director) fail(servers ...string) {
	for _, name := range servers {
		d.options.Store.Values("shop.lua").Set(name, []byte("true"), time.Time{})
	}
}

func (d *director) mend(server string) { d.options.Store.Values("shop.lua").Delete(server) }

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// A receiver is the web server of a simulated world.
type receiver struct {
	mu       sync.Mutex
	respond  func(w http.ResponseWriter, r *http.Request, body string) // nil: it accepts all
	requests []request
	delay    atomic.Int64 // of each response, as a duration
}

type request struct {
	url, body string
	at        time.Time
	status    int
}

func (s *receiver) world() *host.World { return &host.World{HTTP: s} }

func (s *receiver) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(time.Duration(s.delay.Load()))
	s.mu.Lock()
	defer s.mu.Unlock()
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	w := httptest.NewRecorder()
	if s.respond != nil {
		s.respond(w, r, string(body))
	}
	s.requests = append(s.requests, request{r.URL.String(), string(body), time.Now(), w.Code})
	res := w.Result()
	res.Request = r
	return res, nil
}

func (s *receiver) respondWith(f func(w http.ResponseWriter, r *http.Request, body string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.respond = f
}

// take returns the requests since the last call.
func (s *receiver) take() []request {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.requests
	s.requests = nil
	return all
}

// accepted decodes the bodies of the successful requests since the last call. T must have all their fields.
func accepted[T any](t *testing.T, s *receiver) (all []T) {
	t.Helper()
	for _, r := range s.take() {
		if r.status != http.StatusOK {
			continue
		}
		var v T
		decoder := json.NewDecoder(strings.NewReader(r.body))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&v); err != nil {
			t.Fatalf("%v in %s", err, r.body)
		}
		all = append(all, v)
	}
	return all
}

var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d [\w+-]+`)

// withoutTimes replaces the times in a message, which depend on the time zone.
func withoutTimes(text string) string { return timestamp.ReplaceAllString(text, "TIME") }

func wantIn(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %q in it", got, want)
	}
}
