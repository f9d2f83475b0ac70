//go:build !race && !mutate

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

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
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

// readHostile returns the text of a hostile policy, and what the log must contain. Its first line says that, with .* as
// the only wildcard.
func readHostile(t testing.TB, path string) (text string, want *regexp.Regexp) {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	const prefix = "-- want: "
	firstLine, _, _ := strings.Cut(string(content), "\n")
	words, ok := strings.CutPrefix(firstLine, prefix)
	if !ok {
		t.Fatalf("%s must begin with %q", path, prefix)
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(words), `\.\*`, ".*")
	return string(content), regexp.MustCompile(pattern)
}

func hostileFiles(t testing.TB) []string {
	t.Helper()
	paths, err := filepath.Glob("../policy/testdata/hostile/*.lua")
	must(t, err)
	if len(paths) < 10 {
		t.Fatalf("found the hostile policies %q, want at least 10", paths)
	}
	return paths
}

// runBesideHostile runs the neighbor together with a hostile policy, or alone if path is empty, and returns the status
// of the neighbor. They run until the hostile policy has exceeded its limit, and for so many more rounds of checks.
func runBesideHostile(t testing.TB, path string, rounds int) status.PolicyStatus {
	t.Helper()
	s := setup{files: files{"good.lua": neighbor}, configure: skipSlowFiles}
	want := regexp.MustCompile("")
	if path != "" {
		s.files["bad.lua"], want = readHostile(t, path)
	}
	b := s.run(t)
	defer b.stop()

	b.await(func() error { return servertest.Want(b.active("good.lua") != nil, "want the neighbor to be active") })
	b.await(func() error {
		unquoted := strings.ReplaceAll(b.logged.String(), `\"`, `"`)
		return servertest.Want(want.MatchString(unquoted), "want %q in the log", want)
	})
	before := b.awaitCheckedNeighbor().Stats.Checks
	b.await(func() error {
		begun := int(b.awaitCheckedNeighbor().Stats.Checks - before)
		return servertest.Want(begun >= rounds*neighborServers, "the neighbor has begun only %d more checks", begun)
	})
	return b.awaitCheckedNeighbor()
}

// awaitCheckedNeighbor returns the status of the neighbor once each of its servers has been checked.
func (b *testbed) awaitCheckedNeighbor() (good status.PolicyStatus) {
	b.t.Helper()
	isUnchecked := func(srv status.ServerStatus) bool { return srv.State == model.StateUnknown }
	b.await(func() error {
		policies := b.status().Policies
		good = policies[len(policies)-1]
		hasUnchecked := slices.ContainsFunc(good.Services[0].Servers, isUnchecked)
		return servertest.Want(!hasUnchecked, "want a result for each server of the neighbor")
	})
	return good
}

// slowest returns how long the slowest of the last runs of all checks took.
func slowest(p status.PolicyStatus) (ms float64) {
	for _, srv := range p.Services[0].Servers {
		ms = max(ms, srv.Checks[0].TookMS)
	}
	return ms
}

// BenchmarkHostile measures the delays. This test only wants the neighbor to keep working, however busy the machine is.
func TestNoPolicyHarmsAnother(t *testing.T) {
	servertest.Slow(t)
	const rounds = 5
	for _, path := range hostileFiles(t) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			before := runtime.NumGoroutine()
			p := runBesideHostile(t, path, rounds)
			for _, srv := range p.Services[0].Servers {
				if srv.State != model.StateUp {
					t.Errorf("%s of the neighbor is %v (%s), want up", srv.Addr, srv.State, srv.Reason)
				}
			}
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
	const rounds = 20
	for _, path := range append([]string{""}, hostileFiles(b)...) {
		b.Run(strings.TrimSuffix(filepath.Base(path), ".lua"), func(b *testing.B) {
			for b.Loop() {
				p := runBesideHostile(b, path, rounds)
				b.ReportMetric(p.Stats.LateP99, "late-p99-ms")
				b.ReportMetric(slowest(p), "slowest-ms")
				b.ReportMetric(float64(p.Stats.Checks), "checks")
			}
		})
	}
}
