//go:build kernel

package e2e

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// drillSample selects the situations of make test-all: an outage, a failover, and a fault that must not ring.
const drillSample = `^(ejection.all-killed|production.master-dead.nothing|discovered.one-killed)`

// TestExtendedKernelDrill breaks examples/production, and lets its clients judge the pager. .ci/drill sets the variables.
func TestExtendedKernelDrill(t *testing.T) {
	if !inGuest(t) { // A situation lasts minutes, most of which the clock of a guest skips.
		return
	}
	selected, err := regexp.Compile(cmp.Or(os.Getenv("LUAVS_DRILL_ONLY"), drillSample))
	if err != nil {
		t.Fatalf("select the situations: %v", err)
	}
	dataPlane := os.Getenv("LUAVS_DRILL_DATAPLANE")
	all := drillSituations(dataPlane)
	if len(all) == 0 {
		t.Fatalf("DATAPLANE is %q; expected kernel or proxy", dataPlane)
	}
	situations := slices.DeleteFunc(slices.Clone(all), func(s drillSituation) bool { return !selected.MatchString(s.String()) })
	if len(situations) == 0 {
		t.Fatalf("%s matches none of %v", selected, all)
	}
	relaxTimers(t)
	results := cmp.Or(os.Getenv("LUAVS_DRILL_RESULTS"), t.TempDir())
	for _, situation := range situations {
		dir := filepath.Join(results, situation.String())
		err := os.Mkdir(dir, 0o755)
		if errors.Is(err, os.ErrExist) {
			continue // Another guest has taken it.
		}
		t.Run(situation.String(), func(t *testing.T) {
			d := newDrill(t, situation)
			d.must(err)
			defer d.report(dir)
			d.open()
			d.play()
		})
	}
}

// relaxTimers lets the kernel merge the wake-ups of this process and its children, which saves a third of the CPU time.
func relaxTimers(t *testing.T) {
	const relaxed, usual = 20 * time.Millisecond, 50 * time.Microsecond
	setSlack := func(slack time.Duration) {
		syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(slack), 0)
	}
	setSlack(relaxed)
	t.Cleanup(func() { setSlack(usual) })
}

// A drill is one situation in progress.
type drill struct {
	*lab
	drillSituation
	log     *drillLog
	threads map[string]func(func()) error // by host
	daemons map[string]*daemon            // by host
	farm    map[int]*drillServer
	tls     *tls.Config // It is nil unless the site has HTTPS.
	listed  []int       // The directors are told of these servers.
	repairs []func()    // They end the fault.

	lastServers sync.Map // It has the name of a server for the IP of each client.
}

func newDrill(t *testing.T, situation drillSituation) *drill {
	return &drill{
		lab: &lab{t: t, dir: t.TempDir()}, drillSituation: situation, log: &drillLog{began: time.Now()},
		threads: map[string]func(func()) error{}, daemons: map[string]*daemon{}, farm: map[int]*drillServer{},
	}
}

func (d *drill) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

// These times apply to every situation. A fault outlasts outageTime even if clients notice it only by a timeout.
const (
	drillCalm      = 15 * time.Second // Clients are served for so long before a fault, and at least so long after it.
	drillMeanwhile = 25 * time.Second // By then the pager has usually rung, so that its alert can get lost.
	drillFault     = 75 * time.Second
)

// open starts the site with lb1 as its master, and then lets the clients in.
func (d *drill) open() {
	d.connect()
	d.install()
	if d.site.https {
		d.tls = d.issueCertificate()
	}
	for _, n := range wholeFarm {
		d.farm[n] = &drillServer{name: farmHost(n), ports: map[int][]io.Closer{}, page: d.site.page}
		d.openPorts(n, drillWebPort, drillHealthPort)
	}
	for _, host := range d.directorHosts() {
		d.serve(host, drillReceiver, d.log)
		d.boot(host)
		var works atomic.Bool
		stop := d.sendCrowd(manyClients, works.Store)
		eventually(d.t, "the site works", works.Load)
		stop()
	}
	d.sendCrowd(d.site.clients, d.log.visit)
	d.sendNoise()
	if d.site.witnessed {
		d.bootWitness()
	}
	if d.site.monitored {
		d.sendCrowd(siteMonitor, ignoreVisit)
	}
	d.elapse(drillCalm)
}

// play causes the fault and repairs it, twice if it is an outage that pages. It ends once each rule has had its test.
func (d *drill) play() {
	d.cause(d.fault)
	d.elapse(drillMeanwhile)
	d.cause(d.meanwhile)
	d.elapse(drillFault - drillMeanwhile)
	record := d.log.soFar()
	d.repair()
	if open, _ := record.pagerAt(record.end); open == 0 || !record.isOutageAt(record.end) {
		d.awaitRecovery(closingTime)
		return
	}

	record = d.awaitRecovery(recoveryTime)
	stillOpen, ringsBefore := record.pagerAt(record.end)
	d.cause(d.fault)
	d.observe(drillFault, func(r drillRecord) bool {
		_, rings := r.pagerAt(r.end)
		return rings > ringsBefore
	})
	if stillOpen > 0 {
		d.repair()
		d.awaitRecovery(closingTime)
	}
}

func (d *drill) cause(event drillEvent) {
	d.log.note("EVENT %s", event.name)
	event.happen(d)
}

func (d *drill) onRepair(repair func()) { d.repairs = append(d.repairs, repair) }

func (d *drill) repair() {
	d.log.repair()
	for _, repair := range d.repairs {
		repair()
	}
	d.repairs = nil
	d.elapse(drillCalm)
}

// awaitRecovery waits until clients are served and no alert is open, or until they have been served for some time.
func (d *drill) awaitRecovery(enough time.Duration) drillRecord {
	record := d.observe(closingTime+enough, func(r drillRecord) bool {
		open, _ := r.pagerAt(r.end)
		served := r.servedFor(r.end.Truncate(time.Second)) // The verdict looks at whole seconds.
		return served >= enough || open == 0 && served >= drillCalm
	})
	if record.servedFor(record.end) < drillCalm {
		d.t.Fatal("clients still fail long after the repair")
	}
	return record
}

// observe lets time pass up to a limit, or until the record meets a condition.
func (d *drill) observe(limit time.Duration, done func(drillRecord) bool) drillRecord {
	for end := time.Now().Add(limit); time.Now().Before(end) && !done(d.log.soFar()); {
		d.elapse(time.Second)
	}
	return d.log.soFar()
}

// elapse lets the guest's virtual time pass, which is the subject of the drill.
func (d *drill) elapse(span time.Duration) { time.Sleep(span) }

// report saves the result, the timeline and the daemons' logs in a directory. The test fails for an unexpected result.
func (d *drill) report(dir string) {
	verdicts := d.log.soFar().verdicts(d.fault.promises...)
	limits, known := d.listedVerdicts("limit"), d.listedVerdicts("known")
	if d.site.witnessed {
		limits = nil // They are limits of directors.
	}
	wrong := slices.DeleteFunc(slices.Clone(verdicts), func(v drillVerdict) bool { return slices.Contains(limits, v) })
	result := "right"
	switch {
	case d.t.Failed():
		result = "BROKEN"
	case len(wrong) == 0 && len(known) > 0:
		result = "FIXED"
	case !slices.Equal(wrong, known):
		result = "WRONG"
	case len(wrong) > 0:
		result = "known"
	case len(verdicts) > 0:
		result = "limit"
	}
	text := fmt.Sprintf("%s %s %v\n%sIt began at %s. To repeat it: make drill ONLY=^%[2]s\n",
		result, d.drillSituation, verdicts, d.log.timeline(), d.log.began.Format(time.TimeOnly))
	if d.t.Failed() || !slices.Equal(wrong, known) {
		d.t.Errorf("%s expects %v, but got: %s", drillExpectations, known, text)
	}
	d.must(os.WriteFile(filepath.Join(dir, "timeline"), []byte(text), 0o644))
	d.sh("cp %[1]q/*.log %[1]q/policies/web.lua %[2]q", d.dir, dir)
}

const drillExpectations = "testdata/drill.txt"

// listedVerdicts returns the verdicts of one kind that drillExpectations lists for the situation, in order.
func (d *drill) listedVerdicts(kind string) (verdicts []drillVerdict) {
	text, err := os.ReadFile(drillExpectations)
	d.must(err)
	for line := range strings.Lines(string(text)) {
		entry, isOfKind := strings.CutPrefix(line, kind+" ")
		if !isOfKind {
			continue
		}
		pattern, verdict, _ := strings.Cut(entry, " ")
		matches, err := path.Match(pattern, d.drillSituation.String())
		d.must(err)
		if matches {
			verdicts = append(verdicts, drillVerdict(strings.TrimSpace(verdict)))
		}
	}
	slices.Sort(verdicts)
	return verdicts
}
