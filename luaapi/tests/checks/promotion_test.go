package checks_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// A succession says who has the clients in the end, and whether LuaVS reports a split brain.
type succession struct {
	clients string
	pages   bool
}

var (
	stay        = succession{clients: oldPrimary}
	stayAndPage = succession{clients: oldPrimary, pages: true}
	move        = succession{clients: oldStandby}
	moveAndPage = succession{clients: oldStandby, pages: true}
)

// successions has the outcome for each condition of the primary, and for what has become of its standby.
var successions = []struct {
	primary                        string
	begin                          func(*replayedPair)
	promoted, restarted, unchanged succession
}{
	{"healthy", func(*replayedPair) {}, stayAndPage, stayAndPage, stay},
	{"missing two checks", (*replayedPair).missChecks, moveAndPage, stayAndPage, stay},
	{"doubted by its registry", (*replayedPair).doubt, moveAndPage, stayAndPage, stay},
	{"full", (*replayedPair).fill, move, stayAndPage, stay},
	{"failed in its registry", (*replayedPair).failInRegistry, moveAndPage, moveAndPage, succession{}},
	{"demoted", (*replayedPair).demote, move, move, succession{}},
	{"dead", (*replayedPair).kill, move, move, succession{}},
}

// Each database is really promoted and restarted once. The results of its check are then replayed in virtual time,
// where a test can decide exactly which checks are lost.
func TestClientsLeaveAPossiblePrimaryOnlyForAPromotedStandby(t *testing.T) {
	servertest.Slow(t)
	t.Parallel()
	for name, record := range map[string]func(*testing.T) roleResults{
		"Redis": recordRedisRoles, "PostgreSQL": recordPostgresRoles, "MariaDB": recordMariaDBRoles,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			found := record(t)
			for _, row := range successions {
				expect := func(standby string, want succession, results ...check.Result) {
					t.Run(row.primary+"/"+standby, func(t *testing.T) {
						withReplayedPair(t, found, func(p *replayedPair) {
							row.begin(p)
							p.replay(oldStandby, results...)
							p.expect(want)
						})
					})
				}
				expect("unchanged", row.unchanged, found.standby)
				expect("promoted", row.promoted, found.promoted)
				expect("promoted after a lost check", row.promoted, refused, found.promoted)
				expect("promoted without an ID", row.promoted, withoutRunID(found.promoted))
				expect("restarted between two checks", row.restarted, found.restarted)
				expect("restarted slowly", row.restarted, refused, refused, refused, refused, found.restarted)
				expect("restarted without an ID", row.restarted, refused, withoutRunID(found.restarted))
			}
		})
	}
}

func TestPatronisNewLeaderWasPromotedEvenIfItHasRestarted(t *testing.T) {
	found := recordPatroniRoles(t)
	withReplayedPair(t, found, func(p *replayedPair) {
		p.missChecks()
		p.replay(oldStandby, refused, found.restarted)
		p.expect(moveAndPage)
	})
}

const (
	oldPrimary = "192.168.0.1:80"
	oldStandby = "192.168.0.2:80"

	// settlingTime is much longer than rise and fall take.
	settlingTime = 10 * time.Second
)

var refused = check.FailResult(check.Refused, "connection refused")

func withoutRunID(result check.Result) check.Result {
	result.RunID = check.NoRunID
	return result
}

// A replayedPair is a write VIP with a primary and a standby. It is also the probe of both.
type replayedPair struct {
	*policytest.Live
	found roleResults

	mu sync.Mutex

	// next has the coming results by address. The last one repeats.
	next map[string][]check.Result

	// afterClaim replaces the results of the primary when the standby first passes, unless it is nil.
	afterClaim []check.Result
}

func withReplayedPair(t *testing.T, found roleResults, f func(*replayedPair)) {
	const policy = `
primary = { "` + oldPrimary + `" }
virtual_server "10.0.0.1:80" {
  check = check.postgresql { role = "primary", every = "1s" },
  policy = policy.primary {},
  servers_from = source.lua { every = "1s", function() return { primary, "` + oldStandby + `" } end },
}`
	policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
		p := &replayedPair{Live: l, found: found, next: map[string][]check.Result{}}
		p.replay(oldPrimary, found.promoted)
		p.replay(oldStandby, found.standby)
		l.Adjust = p.replaceProbes
		l.Load(policy)
		p.expect(stay)
		f(p)
	})
}

func (p *replayedPair) replaceProbes(config *config.Config) {
	join := config.Services[0].Join
	config.Services[0].Join = func(m model.DynamicServer) (model.Server, error) {
		server, err := join(m)
		server.Checks = slices.Clone(server.Checks)
		server.Checks[0].Probe = p
		return server, err
	}
}

func (p *replayedPair) String() string { return "replay" }

func (p *replayedPair) Check(_ context.Context, target check.Target) check.Result {
	p.mu.Lock()
	defer p.mu.Unlock()
	addr := target.Addr.String()
	results := p.next[addr]
	if len(results) > 1 {
		p.next[addr] = results[1:]
	}
	isClaim := addr == oldStandby && results[0].Outcome == check.Pass
	if isClaim && p.afterClaim != nil {
		p.next[oldPrimary] = p.afterClaim
		p.afterClaim = nil
	}
	return results[0]
}

func (p *replayedPair) replay(addr string, results ...check.Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next[addr] = results
}

func (p *replayedPair) missChecks() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.afterClaim = []check.Result{refused, refused, p.found.promoted}
}

func (p *replayedPair) doubt() {
	p.RunLua(`primary.state, primary.failing, primary.doubt = "drain", true, "agent"`)
	p.Advance(settlingTime)
}

func (p *replayedPair) fill() {
	p.replay(oldPrimary, check.Result{Outcome: check.Fail, Cause: check.Status, Busy: true})
	p.Advance(settlingTime)
}

func (p *replayedPair) failInRegistry() {
	p.RunLua(`primary.state, primary.failing = "drain", true`)

	// While no server has clients, policy.primary waits this long for a former primary whose checks are not down.
	p.Advance(time.Minute)
}

func (p *replayedPair) demote() { p.replay(oldPrimary, p.found.standby) }
func (p *replayedPair) kill()   { p.replay(oldPrimary, refused) }

func (p *replayedPair) expect(want succession) {
	p.Helper()
	p.Advance(settlingTime)
	isSplitBrain := func(fault problem.Problem) bool { return fault.Name == problem.SplitBrain }
	got := succession{
		clients: strings.TrimSuffix(p.Members(policytest.Service), "*1"),
		pages:   slices.ContainsFunc(p.PolicyStatus().Services[0].Reported, isSplitBrain),
	}
	if got != want {
		p.Errorf("got %+v, want %+v", got, want)
	}
}
