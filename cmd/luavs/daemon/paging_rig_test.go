package daemon

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/health/datapath"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

const (
	policyWithoutAlert = `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
notify.webhook { name = "pager", url = "http://pager/", min_severity = "critical", batch = 1 }
`

	// surgePolicy pages when the figures of its director have shown a surge for surgeWait.
	surgePolicy = policyWithoutAlert + `
alert "surge" { critical = true, after = "2m", function()
  return must(http.get "http://figures/").body == "true", "too many clients"
end }
`
	surgeWait = 2 * time.Minute

	// backgroundOutages sort before the surge, and need more refreshes than rateLimit messages in each ratePeriod.
	backgroundOutages = `
for i = 1, 6 do
  alert("background " .. i) { critical = true, every = "1h", function() return true end }
end
`
	rateLimit  = 2
	ratePeriod = 30 * time.Second

	// figuresLag is how long a director sees no traffic after it has started or got the VIP.
	figuresLag = 15 * time.Second

	pairVRRP  = `vrrp "pair" { interface = "eth0", id = 51, addresses = "10.0.0.1" } `
	pairShare = `share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "DIR/secret" } `
	etcdShare = `share { etcd = "http://127.0.0.1:1", insecure = true } `
)

// A pagingSite is one or two whole daemons in virtual time, with their traffic and their pager.
type pagingSite struct {
	*testing.T
	directors []*pagingDirector
	peers     *simnet.Network
	etcd      *etcdtest.Memory
	logged    servertest.LogText
	hasSurge  atomic.Bool

	// editStatus changes each status of a director, unless it is nil.
	editStatus atomic.Pointer[func(*pagingDirector, *status.Status)]

	mu    sync.Mutex
	pages []pagerMessage

	// mergesRepeats is true if the pager only records a page whose incident is not open, and none about the background.
	mergesRepeats bool

	// accepted has the times of the messages since the pager began to limit its rate, and is nil until then.
	accepted []time.Time
}

type pagerMessage struct {
	Kind, Key, Service string
	Alerts             []struct{ Name problem.Name }
	at                 time.Time
}

func (m pagerMessage) String() string {
	return fmt.Sprintf("%s %s %s at %s", m.Kind, m.Service, m.Key, m.at.Format(time.TimeOnly))
}

// A pagingDirector is a machine of a pagingSite. Each keeps the policy in another directory.
type pagingDirector struct {
	*hosttest.LANKernel
	site      *pagingSite
	name, dir string
	ip        netip.Addr
	hasVRRP   bool
	admin     *api.Server
	stop      func()

	// otherPolicies are the paths that the next start loads after web.lua.
	otherPolicies []string

	startedAt, gotVIPAt atomic.Pointer[time.Time]

	// isDead is true while the daemon is being killed, so that nothing that it does has an effect.
	isDead atomic.Bool

	// lacksServers is true while the director cannot reach the host "server".
	lacksServers atomic.Bool

	// connections is the counter that the kernel reports for any virtual server.
	connections atomic.Uint64
}

func (d *pagingDirector) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := d.LANKernel.Table(keys...)
	for i := range table {
		table[i].Stats.Connections = d.connections.Load()
	}
	return table, err
}

// withPagingSite runs a test on a calm site whose first director is in charge. There are two directors if the
// declarations connect them.
func withPagingSite(t *testing.T, declarations string, test func(*pagingSite)) {
	synctest.Test(t, func(t *testing.T) {
		s := &pagingSite{T: t, peers: simnet.NewNetwork(), etcd: etcdtest.NewMemory()}
		defer s.close()
		first, second := hosttest.NewLAN()
		s.addDirector("lb1", "10.0.0.2", first, declarations)
		if declarations != "" {
			s.addDirector("lb2", "10.0.0.3", second, declarations)
		}
		test(s)
	})
}

func (s *pagingSite) addDirector(name, ip string, kernel *hosttest.LANKernel, declarations string) {
	d := &pagingDirector{LANKernel: kernel, site: s, name: name, dir: s.TempDir(), ip: netip.MustParseAddr(ip)}
	d.hasVRRP = strings.Contains(declarations, pairVRRP)
	must(s.T, os.WriteFile(d.path("secret"), []byte(strings.Repeat("0123456789abcdef", 4)), 0o600))
	d.write(declarations + surgePolicy)
	s.directors = append(s.directors, d)
	d.start()
	advance(40 * time.Second)
}

func (s *pagingSite) close() {
	for _, d := range s.directors {
		d.stop()
	}
	// The last probes of peers must time out before virtual time ends.
	advance(time.Minute)
	if s.Failed() {
		s.Log(&s.logged)
	}
}

// expectPages compares the kinds of all messages so far, which must be about the surge and have one key.
func (s *pagingSite) expectPages(want string) []pagerMessage {
	s.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	var kinds []string
	for _, m := range s.pages {
		kinds = append(kinds, m.Kind)
		if m.Service != "surge" || m.Key != s.pages[0].Key {
			s.Errorf("the pager got %v, want one key and the service surge", s.pages)
		}
	}
	if strings.Join(kinds, " ") != want {
		s.Fatalf("the pager got %v, want %q", s.pages, want)
	}
	return s.pages
}

func (d *pagingDirector) path(file string) string { return filepath.Join(d.dir, file) }

func (d *pagingDirector) write(policy string) {
	must(d.site.T, os.WriteFile(d.path("web.lua"), []byte(strings.ReplaceAll(policy, "DIR", d.dir)), 0o600))
}

func (d *pagingDirector) reload() { must(d.site.T, d.admin.Reload(d.site.Context())) }

func (d *pagingDirector) edit(policy string) {
	d.write(policy)
	d.reload()
}

// pausePager pauses or resumes the pager.
func (d *pagingDirector) pausePager(r request.Pause) {
	r.Names, r.By = []string{"pager"}, "maria"
	_, err := d.admin.Pause(d.site.Context(), r)
	must(d.site.T, err)
}

func (d *pagingDirector) start() {
	d.DropAdverts()

	s := d.site
	config := Config{
		Director: d.name, Policies: []string{d.path("web.lua")}, NoWatch: true, StateDir: d.path("state"),
		Dataplane: Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second,
	}
	config.Policies = append(config.Policies, d.otherPolicies...)
	config.Allow.Networks = []netip.Prefix{netip.MustParsePrefix("10.0.0.1/32"), netip.MustParsePrefix("10.0.0.9/32")}
	surroundings := Surroundings{
		Mocks:   &host.Mocks{HTTP: d},
		Network: cluster.Options{Dial: s.etcd.Dialer(d.name), Host: s.peers.Host(d.ip)},

		ComparesPeers: true,
		editStatus: func(current *status.Status) {
			if edit := s.editStatus.Load(); edit != nil {
				(*edit)(d, current)
			}
		},
	}
	log := slog.New(slog.NewTextHandler(&s.logged, nil)).With("director", d.name)
	p, err := newSimulated(config, surroundings, d, log)
	must(s.T, err)

	d.startedAt.Store(new(time.Now()))
	d.admin = p.newAdminServer(p.newMetricsSource())
	d.stop = hosttest.StartDaemon(s.T, p.run)
	synctest.Wait()
}

// crash ends the daemon as SIGKILL does, and leaves only what was on the disk at this moment.
func (d *pagingDirector) crash() {
	s := d.site
	synctest.Wait()
	must(s.T, os.CopyFS(d.path("disk"), os.DirFS(d.path("state"))))
	d.setDead(true)
	d.stop()
	d.setDead(false)
	must(s.T, os.RemoveAll(d.path("state")))
	must(s.T, os.Rename(d.path("disk"), d.path("state")))
	must(s.T, filepath.WalkDir(d.path("state"), func(path string, _ os.DirEntry, _ error) error { return os.Chmod(path, 0o700) }))
}

func (d *pagingDirector) setDead(isDead bool) {
	d.isDead.Store(isDead)
	d.site.peers.Cut(d.ip, isDead)
	d.site.etcd.Cut(d.name, isDead)
}

func (d *pagingDirector) SendAdvert(from, to netip.Addr, body []byte) {
	if !d.isDead.Load() && d.HasLink() {
		d.LANKernel.SendAdvert(from, to, body)
	}
}

// pullCable takes the link of the director away for a while, and returns immediately. The director then reaches
// nothing, and takes that for a surge.
func (d *pagingDirector) pullCable(period time.Duration) {
	d.setUnplugged(true)
	time.AfterFunc(period, func() { d.setUnplugged(false) })
}

func (d *pagingDirector) setUnplugged(isUnplugged bool) {
	d.site.peers.Cut(d.ip, isUnplugged)
	d.SetLink(!isUnplugged)
}

// openBackground opens further outages, and has the pager refresh them more often than its rate limit will allow.
func (s *pagingSite) openBackground() {
	s.mu.Lock()
	s.mergesRepeats = true
	s.mu.Unlock()
	for _, d := range s.directors {
		policy, err := os.ReadFile(d.path("web.lua"))
		must(s.T, err)
		d.edit(strings.Replace(string(policy), "batch = 1", `batch = 1, refresh = "1m"`, 1) + backgroundOutages)
	}
	advance(time.Minute)
}

func (s *pagingSite) limitRate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.accepted = []time.Time{}
}

// receive is the pager. It returns the status of its response.
func (s *pagingSite) receive(m pagerMessage) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accepted != nil {
		s.accepted = slices.DeleteFunc(s.accepted, func(at time.Time) bool { return time.Since(at) >= ratePeriod })
		if len(s.accepted) == rateLimit {
			return http.StatusTooManyRequests
		}
		s.accepted = append(s.accepted, m.at)
	}
	isRepeat := m.Kind == "problem" && len(s.pages) > 0 && s.pages[len(s.pages)-1].Kind == m.Kind
	isMerged := s.mergesRepeats && (isRepeat || strings.HasPrefix(m.Service, "background"))
	if m.Kind != "note" && !isMerged {
		s.pages = append(s.pages, m)
	}
	return http.StatusOK
}

func (d *pagingDirector) AddAddress(address netip.Prefix, lifetime time.Duration) {
	d.gotVIPAt.CompareAndSwap(nil, new(time.Now()))
	d.LANKernel.AddAddress(address, lifetime)
}

func (d *pagingDirector) RemoveAddress(address netip.Prefix) {
	d.gotVIPAt.Store(nil)
	d.LANKernel.RemoveAddress(address)
}

// seesTraffic reports whether the director has had the clients for long enough to measure them.
func (d *pagingDirector) seesTraffic() bool {
	isOld := func(since *time.Time) bool { return since != nil && time.Since(*since) >= figuresLag }
	hasClients := !d.hasVRRP || isOld(d.gotVIPAt.Load())
	return hasClients && isOld(d.startedAt.Load())
}

// RoundTrip responds to the policy in place of the figures and the pager.
func (d *pagingDirector) RoundTrip(request *http.Request) (*http.Response, error) {
	if d.isDead.Load() {
		return nil, os.ErrClosed
	}
	s := d.site
	response := httptest.NewRecorder()
	if request.URL.Host == "figures" {
		seesSurge := s.hasSurge.Load() && d.seesTraffic()
		fmt.Fprint(response, seesSurge || !d.HasLink())
		return resultOf(response, request), nil
	}
	if request.URL.Host == "server" {
		fmt.Fprint(response, !d.lacksServers.Load())
		return resultOf(response, request), nil
	}
	if !d.HasLink() {
		return nil, syscall.ENETUNREACH
	}

	m := pagerMessage{at: time.Now()}
	err := json.NewDecoder(request.Body).Decode(&m)
	response.WriteHeader(s.receive(m))
	return resultOf(response, request), err
}

func resultOf(response *httptest.ResponseRecorder, request *http.Request) *http.Response {
	result := response.Result()
	result.Request = request
	return result
}
