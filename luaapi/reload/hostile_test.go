//go:build !race

// Hostile policies are limited by CPU time. The race detector makes them ten times slower, so most
// would exceed another limit first.

package reload

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
)

// The neighbor is a well-behaved policy beside a hostile one. It checks its servers in Lua. Single
// checks may fail, because the machine may be busy.
const (
	neighborServers = 50
	neighborPause   = 100 * time.Millisecond
)

var neighbor = fmt.Sprintf(`
local farm = { check = check.lua { every = "%v", fall = 5, function(rs) return rs.port == 80 end } }
for i = 1, %d do farm[i] = real_server("192.168.9." .. i .. ":80") end
virtual_server "10.9.9.9:80" (farm)
`, neighborPause, neighborServers)

// hostile returns the text of a hostile policy, and what the log must contain.
func hostile(t testing.TB, path string) (text string, want *regexp.Regexp) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	first, _, _ := strings.Cut(string(b), "\n")
	words, ok := strings.CutPrefix(first, "-- want: ")
	if !ok {
		t.Fatalf("%s does not begin with \"-- want: \"", path)
	}
	words = strings.ReplaceAll(regexp.QuoteMeta(words), `\.\*`, ".*")
	return string(b), regexp.MustCompile(words)
}

func hostileFiles(t testing.TB) []string {
	t.Helper()
	files, err := filepath.Glob("../testdata/hostile/*.lua")
	if err != nil || len(files) < 10 {
		t.Fatalf("hostile policies: %v, %v", files, err)
	}
	return files
}

// runBesideHostile runs the hostile policy at path beside the neighbor; an empty path: none. It
// waits for d, until the hostile policy has exceeded its limit, and until each server of the
// neighbor was checked. It returns the status of the neighbor.
func runBesideHostile(t testing.TB, path string, d time.Duration) engine.PolicyStatus {
	t.Helper()
	files, names := map[string]string{"good.lua": neighbor}, []string{"good.lua"}
	var want *regexp.Regexp
	if path != "" {
		files["bad.lua"], want = hostile(t, path)
		names = append(names, "bad.lua")
	}
	desk := prepareTestbed(t, files, names...)
	desk.impatient = true
	must(t, desk.start())
	defer desk.end()
	time.Sleep(d)
	if want != nil {
		desk.wait("in the log: "+want.String(), func() (string, bool) {
			return "", want.MatchString(strings.ReplaceAll(desk.logged.String(), `\"`, `"`))
		})
	}
	var good engine.PolicyStatus
	desk.wait("each server of the neighbor was checked", func() (string, bool) {
		status, err := desk.engine.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		good = status.Policies[len(status.Policies)-1]
		unchecked := slices.ContainsFunc(good.Services[0].Servers, func(srv engine.ServerStatus) bool { return srv.State == engine.StateUnknown })
		return "", !unchecked
	})
	return good
}

// slowest returns how long the slowest of the last runs of all checks took.
func slowest(p engine.PolicyStatus) (ms float64) {
	for _, srv := range p.Services[0].Servers {
		ms = max(ms, srv.Checks[0].TookMS)
	}
	return ms
}

// The limits are far above the usual times, which are under 20 ms (see BenchmarkHostile), because
// the machine may be busy.
func TestNoPolicyHarmsAnother(t *testing.T) {
	servertest.Slow(t)
	const d = time.Second
	alone := runBesideHostile(t, "", d)
	t.Logf("without a hostile policy: begun %d, late p99 %.1f ms", alone.Figures.Checks, alone.Figures.LateP99)
	for _, path := range hostileFiles(t) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			before := runtime.NumGoroutine()
			p := runBesideHostile(t, path, d)
			if n := p.Figures.Checks; n < alone.Figures.Checks/5 {
				t.Errorf("%d checks of the neighbor were begun, %d without a hostile policy", n, alone.Figures.Checks)
			}
			if late := p.Figures.LateP99; late > 2000+5*alone.Figures.LateP99 {
				t.Errorf("checks of the neighbor begin %.0f ms late, and %.0f without a hostile policy", late, alone.Figures.LateP99)
			}
			for _, srv := range p.Services[0].Servers {
				if srv.State != engine.StateUp {
					t.Errorf("%s of the neighbor is %v: %s", srv.Addr, srv.State, srv.Reason)
				}
			}
			t.Logf("begun %d, late p99 %.1f ms, slowest %.1f ms", p.Figures.Checks, p.Figures.LateP99, slowest(p))
			servertest.Await(t, func() error {
				left := runtime.NumGoroutine()
				return servertest.Want(left <= before+5, "%d goroutines are left; there were %d before", left, before)
			})
		})
	}
}

// BenchmarkHostile measures how late the neighbor's checks begin beside each hostile policy, and how
// long the slowest takes.
func BenchmarkHostile(b *testing.B) {
	for _, path := range append([]string{""}, hostileFiles(b)...) {
		b.Run(strings.TrimSuffix(filepath.Base(path), ".lua"), func(b *testing.B) {
			for b.Loop() {
				p := runBesideHostile(b, path, 2*time.Second)
				b.ReportMetric(p.Figures.LateP99, "late-p99-ms")
				b.ReportMetric(slowest(p), "slowest-ms")
				b.ReportMetric(float64(p.Figures.Checks), "checks")
			}
		})
	}
}
