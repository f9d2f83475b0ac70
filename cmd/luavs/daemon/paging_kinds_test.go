package daemon

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
)

// The rule of this table: a pair with share sends the same messages as a single director. If each machine needs its own
// repair, each director sends them. Otherwise the pair sends them once, and needs no dead director to finish.

// A pairRow says how a kind of problem shows on a pair, and whose it is.
type pairRow struct {
	// isOwn is true if each director has to report the problem for itself.
	isOwn bool

	// policy causes the problem while broken() is true; see policyPrelude. If brokenPolicy is set, a reload to it does.
	// Without either, the problem is injected into the status of each director, or of the master if needsClients is true.
	policy, brokenPolicy string
	needsClients         bool
}

var (
	ofEachDirector = pairRow{isOwn: true}
	ofThePair      = pairRow{}
)

func provoked(name problem.Name) pairRow { return pairRow{policy: provocations[name].policy} }

func decidedBy(body string) pairRow {
	return pairRow{policy: healthyShop, brokenPolicy: `shop { policy = function(vs) ` + body + ` end }`}
}

// pairRows has a row for each kind of problem, and one for all findings.
var pairRows = map[problem.Name]pairRow{
	problem.ServerDown:          provoked(problem.ServerDown),
	problem.ServerFlapping:      ofThePair,
	problem.ServerSuspect:       {needsClients: true},
	problem.ServerDegraded:      ofThePair,
	problem.ServerDoubted:       provoked(problem.ServerDoubted),
	problem.ServerFull:          provoked(problem.ServerFull),
	problem.ServerForced:        ofThePair,
	problem.CertificateExpiring: ofThePair,
	problem.CheckBroken:         provoked(problem.CheckBroken),
	problem.RollStopped:         ofThePair,
	problem.ServerLeftOut:       withOnce(provoked(problem.ServerLeftOut)),
	problem.RemedyGaveUp:        withOnce(provoked(problem.RemedyGaveUp)),
	problem.WindowRefused:       ofThePair,

	problem.ServiceAffected:    provoked(problem.ServiceAffected),
	problem.RoleMissing:        provoked(problem.RoleMissing),
	problem.SplitBrain:         decidedBy(`return vs:up(), { primaries = vs:up() }`),
	problem.KernelRejected:     ofEachDirector,
	problem.ServiceForeign:     ofEachDirector,
	problem.ServiceContested:   ofEachDirector,
	problem.DecisionFailed:     decidedBy(`error "oops"`),
	problem.DecisionProblem:    decidedBy(`return vs:up(), { problem = "odd" }`),
	problem.RemovalsDelayed:    ofThePair,
	problem.FailureUnconfirmed: ofThePair,
	problem.SourceFailed:       provoked(problem.SourceFailed),
	problem.ServerIgnored:      ofThePair,
	problem.SorryPageFailed:    ofEachDirector,
	problem.PinFailed:          ofEachDirector,

	problem.Isolated:    ofEachDirector,
	problem.ChecksLate:  ofEachDirector,
	problem.ObserveLate: ofEachDirector,
	problem.FunctionFailed: {policy: `
		shop { check = web1(function() return false end) }
		on({ "down", "up" }, function() assert(not broken()) end)`},
	problem.JobFailed:        withOnce(provoked(problem.JobFailed)),
	problem.NotifierFailed:   ofEachDirector,
	problem.DataStale:        ofThePair,
	problem.PolicyRestarted:  ofEachDirector,
	problem.PolicyOverloaded: ofEachDirector,
	problem.ListFull:         ofEachDirector,
	problem.AlertFiring:      provoked(problem.AlertFiring),

	problem.VIPUnfit:           ofEachDirector,
	problem.TrackFailed:        ofEachDirector,
	problem.VIPFault:           ofEachDirector,
	problem.OutageUnconfirmed:  ofEachDirector,
	problem.VIPUnconfirmed:     ofEachDirector,
	problem.NoMaster:           ofEachDirector,
	problem.VIPUnserved:        ofEachDirector,
	problem.MasterNotRepeated:  ofEachDirector,
	problem.PeerGone:           ofEachDirector,
	problem.ClusterUnreachable: ofEachDirector,
	problem.ClusterDisagrees:   ofEachDirector,
	problem.PeerUnreachable:    ofEachDirector,
	problem.PeerDiffers:        ofThePair,
	problem.DirectorGone:       ofThePair,
	problem.DirectorStopped:    ofThePair,
	problem.CutOff:             ofEachDirector,

	problem.PolicyRejected:      ofEachDirector,
	problem.PolicyUnsaved:       ofEachDirector,
	problem.NoPolicy:            ofEachDirector,
	problem.DaemonCrashed:       ofEachDirector,
	problem.StateUnwritable:     ofEachDirector,
	problem.StateLost:           ofEachDirector,
	problem.CommandUnsaved:      ofEachDirector,
	problem.TLSFilesInvalid:     ofEachDirector,
	problem.KeyExpiring:         ofEachDirector,
	problem.DashboardFailed:     ofEachDirector,
	problem.DiagnosisFailed:     ofEachDirector,
	problem.ListenerFailed:      ofEachDirector,
	problem.PrerequisiteMissing: ofEachDirector,
	forwardingOff:               ofEachDirector,
}

// withOnce gives the job or the remedy of a row the option once.
func withOnce(row pairRow) pairRow {
	row.policy = strings.NewReplacer(`every("2s", `, `every("20s", { once = true }, `, "remedy { ", "remedy { once = true, ").Replace(row.policy)
	return row
}

// injectedService is the virtual server of the injected problems, which tells them from those of a disturbance.
const injectedService = "injected"

// pairPrelude has the functions of policyPrelude, with a broken() that is not replicated.
var pairPrelude = `
notify.webhook { url = "http://pager/", batch = 1, pause = 0 }
local function broken() return must(http.get "http://server/").body == "false" end
` + policyPrelude[strings.Index(policyPrelude, "local function shop"):]

// A pairDisturbance happens to the master of a pair while a problem is open. Its counterpart happens to a single director.
type pairDisturbance struct{ pair, single string }

var pairDisturbances = map[string]pairDisturbance{
	"yield":      {pair: "yield:1"},
	"restart":    {pair: "stop:1 start:1", single: "stop:1 start:1"},
	"power loss": {pair: "crash:1", single: "crash:1 start:1"},
}

func TestAPairReportsEachKindOfProblemAsOneDirectorDoes(t *testing.T) {
	servertest.Slow(t)
	for _, kind := range problem.Kinds() {
		if _, exists := pairRows[kind.Name]; !exists {
			t.Errorf("%s needs a row in pairRows, such as ofThePair or ofEachDirector", kind.Name)
		}
	}
	// The injected problems do not affect each other, so one site has them all.
	groups := map[string][]problem.Name{}
	for name, row := range pairRows {
		group := string(name)
		if row.policy == "" {
			group = injectedService
		}
		groups[group] = append(groups[group], name)
	}

	for group, names := range groups {
		for title, d := range pairDisturbances {
			t.Run(group+"/"+title, func(t *testing.T) {
				servertest.Sampled(t)
				single, _ := walkThrough(t, "", names, d.single)
				pair, afterReturn := walkThrough(t, sharingPair, names, d.pair)

				for _, name := range names {
					got, want := pair[name], single[name]
					if !slices.Equal(want, []string{"problem resolved"}) {
						t.Errorf("%s: a single director sends %q, want one alert that is resolved", name, want)
					}
					if pairRows[name].isOwn {
						got, want = afterReturn[name], slices.Repeat(want, 2)
					}
					if !slices.Equal(got, want) || !slices.Equal(afterReturn[name], want) {
						t.Errorf("%s: the pair sends %q, and %q once both run; want %q", name, got, afterReturn[name], want)
					}
				}
			})
		}
	}
}

// alertStories has, for each kind of problem and each of its keys, the kinds of the messages, as in "problem resolved".
type alertStories map[problem.Name][]string

// walkThrough lets problems begin, takes some steps, and ends the problems. It returns the messages until then, and those
// until a director that has lost its power has returned.
func walkThrough(t *testing.T, declarations string, names []problem.Name, steps string) (ended, afterReturn alertStories) {
	row := pairRows[names[0]]
	withPagingSite(t, declarations, func(s *pagingSite) {
		lb1, losesPower := s.directors[0], strings.HasSuffix(steps, "crash:1")
		if row.policy == "" {
			row.policy = healthyShop
			s.editStatus.Store(new(func(d *pagingDirector, to *status.Status) { d.injectInto(to, names) }))
		}
		s.editAll(declarations + pairPrelude + row.policy)
		advance(30 * time.Second)

		s.breakWork(true)
		if row.brokenPolicy != "" {
			s.editAll(declarations + pairPrelude + row.brokenPolicy)
		}
		advance(100 * time.Second)
		s.play(steps)
		advance(150 * time.Second)

		s.breakWork(false)
		for _, d := range s.directors {
			d.write(declarations + pairPrelude + row.policy)
			isRunning := d != lb1 || !losesPower
			if row.brokenPolicy != "" && isRunning {
				d.reload()
			}
		}
		advance(100 * time.Second)
		ended = s.alertStories()

		if losesPower {
			lb1.start()
			advance(150 * time.Second)
		}
		afterReturn = s.alertStories()
	})
	return ended, afterReturn
}

func (s *pagingSite) alertStories() alertStories {
	s.mu.Lock()
	defer s.mu.Unlock()
	kinds, names := map[string][]string{}, map[string]problem.Name{}
	for _, m := range s.pages {
		if s.editStatus.Load() == nil || m.Service == injectedService {
			kinds[m.Key], names[m.Key] = append(kinds[m.Key], m.Kind), m.Alerts[0].Name
		}
	}
	stories := alertStories{}
	for _, key := range slices.Sorted(maps.Keys(kinds)) {
		stories[names[key]] = append(stories[names[key]], strings.Join(kinds[key], " "))
	}
	return stories
}

// injectInto adds the problems of a walk to the status of a director, while its work is broken.
func (d *pagingDirector) injectInto(s *status.Status, names []problem.Name) {
	for _, name := range names {
		lacksClients := pairRows[name].needsClients && !d.seesTraffic()
		if !d.lacksServers.Load() || lacksClients {
			continue
		}
		p := problem.New(name, "evidence")
		p.Policy, p.Service, p.ServiceName = d.path("web.lua"), shopKey.String(), injectedService
		s.Reported = append(s.Reported, p)
	}
}
