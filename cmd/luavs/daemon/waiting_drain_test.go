package daemon

import (
	"io"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// backupPolicy has a job that drains web1 at two minutes past the hour, and then works on it for a minute. The tests
// add web1 with a command, so that they can remove it. The vrrp has another address, so both directors have clients.
const backupPolicy = `
local web = virtual_server "10.0.0.9:80" {
  name = "web", check = check.lua { every = "2s", function(rs) return try(http.get("http://health/" .. rs.name)).ok end },
  real_server "192.168.0.2:80" { name = "web2" },
}
local vip = vrrp "pair" { interface = "eth0", id = 51, addresses = { "10.0.0.1" } }
cron("2 * * * *", { once = false }, function()
  if vip.state ~= "master" then return end
  local rs = assert(web:find "web1")
  rs:drain { wait = true }
  must(http.post "http://work/")
  sleep "1m"
  rs:resume()
end)
`

// A backupMoment is a time in the procedure, in seconds past the hour.
type backupMoment int

// The connections of web1 end later on the backup, so that the master has to wait for it.
const (
	connectionsBegin backupMoment = 60
	beforeTheJob     backupMoment = 90
	duringTheWait    backupMoment = 130
	idleOnMaster     backupMoment = 150
	idleOnBackup     backupMoment = 170
	duringTheWork    backupMoment = 200
	afterTheJob      backupMoment = 260
)

func (m backupMoment) await() {
	advance(time.Until(time.Now().Truncate(time.Hour).Add(time.Duration(m) * time.Second)))
}

var backedUp = netip.MustParseAddrPort("192.168.0.1:80")

// A backupSite is the world of backupPolicy. It evaluates the rule at the moment when the work begins.
type backupSite struct {
	master, backup *pausingDirector

	mu           sync.Mutex
	isWeb2Dead   bool
	isOperatorIn bool // an operator has drained web1
	works        int
	violations   []string
}

func (s *backupSite) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := http.StatusOK
	switch {
	case r.URL.Host == "work":
		s.beginWork()
	case r.URL.Path == "/web2" && s.isWeb2Dead:
		status = http.StatusInternalServerError
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader("")), Request: r}, nil
}

func (s *backupSite) beginWork() {
	s.works++
	for broken, isBroken := range map[string]bool{
		"on a server that has clients": s.master.hasWeb1() || s.backup.hasWeb1(),
		"on somebody else's drain":     s.isOperatorIn,
		"below keep":                   s.isWeb2Dead,
	} {
		if isBroken {
			s.violations = append(s.violations, broken)
		}
	}
}

// reset begins a new story with two directors.
func (s *backupSite) reset(master, backup *pausingDirector) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.master, s.backup = master, backup
	s.isWeb2Dead, s.isOperatorIn, s.works, s.violations = false, false, 0, nil
}

func (s *backupSite) set(fact *bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	*fact = true
}

func (s *backupSite) drainAsOperator() {
	s.set(&s.isOperatorIn)
	s.master.command(request.DoDrain, "web1")
}

// resume does nothing if web1 is in rotation, for which the command would fail.
func (s *backupSite) resume() {
	if s.backup.web1().Weight == 0 {
		s.backup.command(request.DoResume, "web1")
	}
}

// service returns the only service of the IPVS table.
func (d *pausingDirector) service() ipvs.Entry {
	table, err := d.kernel.Table()
	must(d.T, err)
	return table[0]
}

// web1 returns the entry of that server in the IPVS table, or the zero entry.
func (d *pausingDirector) web1() ipvs.DestinationEntry {
	for _, entry := range d.service().Destinations {
		if entry.Addr == backedUp {
			return entry
		}
	}
	return ipvs.DestinationEntry{}
}

func (d *pausingDirector) hasWeb1() bool { return d.web1().Addr.IsValid() }

// setConnections does nothing if web1 has left the table.
func (d *pausingDirector) setConnections(active uint32) {
	if d.hasWeb1() {
		must(d.T, d.kernel.SetConnections(d.service().ServiceKey, backedUp, active, 0))
	}
}

func (d *pausingDirector) order(o request.Command) {
	d.Helper()
	d.submit(o.From(""))
}

func (d *pausingDirector) submit(o request.Submission) {
	d.Helper()
	_, err := d.admin.Command(d.Context(), o)
	must(d.T, err)
}

// A backupResult says whether the work has begun, and whether web1 is in rotation in the end.
type backupResult struct {
	hasWorked, isBack bool

	// worksInCluster is true if a cluster does the work all the same, because any of its directors may.
	worksInCluster bool

	// isBackInPair is true if a pair returns web1 all the same, because a stop lets the work finish there.
	isBackInPair bool
}

var (
	workedAndBack = backupResult{hasWorked: true, isBack: true}
	workedAndOut  = backupResult{hasWorked: true}
	untouched     = backupResult{isBack: true}
	keptOut       = backupResult{}
)

// The work never begins on a server that has clients, on somebody else's drain, or below keep.
func TestAWaitingDrainUnderEachIntervention(t *testing.T) {
	servertest.Slow(t)
	for name, tt := range map[string]struct {
		intervene                func(*backupSite)
		before, waiting, working backupResult
	}{
		"resume": {(*backupSite).resume, workedAndBack, untouched, workedAndBack},
		"resume and drain": {
			func(s *backupSite) {
				s.resume()
				advance(100 * time.Millisecond) // The resume reaches the master, which has not looked at web1 since.
				s.drainAsOperator()
			},
			keptOut, keptOut, workedAndOut,
		},
		"drain": {(*backupSite).drainAsOperator, keptOut, keptOut, workedAndOut},
		"removal": {
			func(s *backupSite) { s.master.order(request.Command{Do: request.DoRemove, Server: "web1"}) },
			keptOut, keptOut, workedAndOut,
		},
		"second failure": {func(s *backupSite) { s.set(&s.isWeb2Dead) }, untouched, untouched, workedAndBack},
		"reload":         {func(s *backupSite) { s.master.editPolicy() }, workedAndBack, workedAndBack, workedAndBack},
		"restart": {
			func(s *backupSite) {
				s.master.stop()
				s.master.start()
			},
			workedAndBack, untouched, backupResult{hasWorked: true, isBackInPair: true},
		},
		"failover": {
			func(s *backupSite) { s.master.order(request.Command{Do: request.DoYield, Server: "pair"}) },
			workedAndBack, backupResult{isBack: true, worksInCluster: true}, workedAndBack,
		},
	} {
		t.Run(name+" before the job", func(t *testing.T) { playBackup(t, beforeTheJob, tt.intervene, tt.before) })
		t.Run(name+" during the wait", func(t *testing.T) { playBackup(t, duringTheWait, tt.intervene, tt.waiting) })
		t.Run(name+" during the work", func(t *testing.T) { playBackup(t, duringTheWork, tt.intervene, tt.working) })
	}
}

// playBackup plays the procedure in a pair and in a cluster, with an intervention at one of its moments.
func playBackup(t *testing.T, at backupMoment, intervene func(*backupSite), want backupResult) {
	s := &backupSite{}
	site := pausingSite{policy: backupPolicy, world: &host.Mocks{HTTP: s}}
	site.run(t, func(lb1, lb2 *pausingDirector) {
		t := lb1.T
		s.reset(lb2, lb1)
		// Only lb2 saves its state, so it must be the master.
		lb1.stop()
		advance(10 * time.Second)
		lb1.start()
		lb2.order(request.Command{Do: request.DoAdd, Service: "web", Server: backedUp.String(), Name: "web1"})

		steps := map[backupMoment]func(){
			connectionsBegin: func() {
				lb1.setConnections(5)
				lb2.setConnections(5)
			},
			at:           func() { intervene(s) },
			idleOnMaster: func() { lb2.setConnections(0) },
			idleOnBackup: func() { lb1.setConnections(0) },
		}
		for _, moment := range slices.Sorted(maps.Keys(steps)) {
			moment.await()
			steps[moment]()
		}
		afterTheJob.await()

		s.mu.Lock()
		defer s.mu.Unlock()
		for _, violation := range s.violations {
			t.Errorf("the work has begun %s", violation)
		}
		wantWork := want.hasWorked || want.worksInCluster && strings.HasSuffix(t.Name(), "/cluster")
		if hasWorked := s.works > 0; hasWorked != wantWork {
			t.Errorf("the work has begun: got %v, want %v", hasWorked, wantWork)
		}
		wantBack := want.isBack || want.isBackInPair && strings.HasSuffix(t.Name(), "/pair")
		for _, d := range []*pausingDirector{lb1, lb2} {
			if isBack := d.web1().Weight > 0; isBack != wantBack {
				t.Errorf("web1 is in rotation on %s: got %v, want %v", d.config.Director, isBack, wantBack)
			}
		}
	})
}

func TestAWaitingDrainSaysWhoHasResumedItsServerOnAnotherDirector(t *testing.T) {
	resume := func(s *backupSite) {
		s.backup.submit(request.Command{Do: request.DoResume, Server: "web1"}.From("maria"))
		advance(10 * time.Second)
		current, err := s.master.admin.Stream(s.master.Context())
		must(s.master.T, err)
		namesHer := func(p problem.Problem) bool { return strings.Contains(p.Evidence, "it has been resumed by maria") }
		if !slices.ContainsFunc(current.Open, namesHer) {
			s.master.Errorf("got the problems %+v, want one that names the operator", current.Open)
		}
	}
	playBackup(t, duringTheWait, resume, untouched)
}

// The kernel of a stopped director keeps forwarding, and in a cluster it has clients.
func TestAWaitingDrainOutlastsTheRestartOfAnotherDirector(t *testing.T) {
	restart := func(s *backupSite) {
		if !strings.HasSuffix(s.master.Name(), "/cluster") {
			return
		}
		s.backup.stop()
		s.master.setConnections(0)
		advance(10 * time.Second)
		s.backup.start()
	}
	playBackup(t, duringTheWait, restart, workedAndBack)
}
