package simulation

import (
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/internal/testkit/servertest"
)

var (
	firstSeed    = flag.Int64("seed", 0, "the first seed; -1 chooses one at random")
	seedCount    = flag.Uint64("seeds", fixedSeedCount, "the number of seeds")
	onlyTopology = flag.String("topology", "", "count only the seeds of one topology: director, pair or cluster")
	shrinks      = flag.Bool("shrink", true, "shrink the scenarios that fail")
	showsLog     = flag.Bool("log", false, "print the policy and the log of the directors after a story")

	toleratesKnown = flag.Bool("known", true, "tolerate the known violations")
)

const fixedSeedCount = 40

// seeds are a range of seeds for sites. The other tests derive shorter ranges from it.
type seeds struct{ first, count uint64 }

var fixedSeeds = seeds{count: fixedSeedCount}

// These say how many seeds of TestSites there are for each further seed of another test.
const sitesPerEpisode, sitesPerExample = 40, 50

func chooseSeeds(t *testing.T) seeds {
	servertest.Slow(t)
	if !slices.ContainsFunc([]topology{single, pair, inCluster}, topology.isSelected) {
		t.Fatalf("-topology %s: want director, pair or cluster", *onlyTopology)
	}
	if *firstSeed >= 0 {
		return seeds{uint64(*firstSeed), *seedCount}
	}
	seed := uint64(rand.Uint32())
	t.Logf("-seed %d", seed)
	return seeds{seed, *seedCount}
}

func (t topology) isSelected() bool { return strings.HasSuffix(string(t), *onlyTopology) }

// TestEpisodes interrupts each feature while it is at work.
func TestEpisodes(t *testing.T) { run(t, chooseSeeds(t).episodes()) }

// TestPolicies compares the choices of the built-in policies with their models.
func TestPolicies(t *testing.T) { run(t, chooseSeeds(t).policies()) }

// TestMishaps lets each lasting fault strike.
func TestMishaps(t *testing.T) { run(t, chooseSeeds(t).mishaps()) }

// TestSites plays steps of any kind on sites of any kind.
func TestSites(t *testing.T) { run(t, chooseSeeds(t).sites()) }

// TestExamples plays scenarios on every example and built-in policy.
func TestExamples(t *testing.T) { run(t, chooseSeeds(t).examples(t)) }

// TestExtendedReach fails if the fixed seeds miss something. With -v, it prints how often they reach each thing.
func TestExtendedReach(t *testing.T) {
	servertest.Extended(t)
	s := chooseSeeds(t)
	if s != fixedSeeds || *onlyTopology != "" {
		t.Skip("it counts only the fixed seeds")
	}
	total := tally{}
	for _, trial := range slices.Concat(s.episodes(), s.policies(), s.mishaps(), s.sites(), s.examples(t)) {
		reached, isPlayed := tallies[trial.key()]
		if !isPlayed {
			reached = trial.outcome(t).reached
		}
		for g, count := range reached {
			total[g] += count
		}
	}
	wantFullReach(t, total)
}

// A trial is a scenario, and what it was drawn from.
type trial struct {
	name string // It is empty for one of TestSites.
	seed uint64
	scenario
}

func (s seeds) sites() (all []trial) {
	for seed := s.first; uint64(len(all)) < s.count; seed++ {
		if drawn := draw(seed).complicated(seed); drawn.site.topology.isSelected() {
			all = append(all, trial{seed: seed, scenario: drawn})
		}
	}
	return all
}

// trials draws scenarios with random numbers that depend only on the seed and the name.
func (s seeds) trials(name string, sitesPerSeed uint64, draw func(*rand.Rand) scenario) (all []trial) {
	for seed := s.first; seed <= s.first+s.count/sitesPerSeed; seed++ {
		r := rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(name)))))
		all = append(all, trial{name, seed, draw(r)})
	}
	return those(all, func(t trial) bool { return t.site.topology.isSelected() })
}

func (s seeds) episodes() (all []trial) {
	for _, e := range episodes {
		var sitesPerSeed uint64 = sitesPerEpisode
		if e.needs.topology == pair {
			// A pair takes several times as long to play.
			sitesPerSeed *= 2
		}
		all = append(all, s.trials(e.name, sitesPerSeed, e.draw)...)
	}
	return all
}

func (s seeds) policies() (all []trial) {
	sites := policySites()
	for _, name := range slices.Sorted(maps.Keys(sites)) {
		all = append(all, s.trials(name, sitesPerExample, sites[name].drawDecline)...)
	}
	return all
}

func (s seeds) mishaps() (all []trial) {
	for _, m := range mishaps {
		all = append(all, s.trials(m.what, sitesPerExample, m.draw)...)
	}
	return all
}

func (s seeds) examples(t *testing.T) (all []trial) {
	for _, e := range allExamples(t) {
		all = append(all, s.trials(e.name, sitesPerExample, e.draw)...)
	}
	return all
}

func run(t *testing.T, trials []trial) {
	for _, trial := range trials {
		t.Run(path.Join(trial.name, fmt.Sprint(trial.seed)), func(t *testing.T) {
			servertest.Sampled(t)
			result := trial.outcome(t)
			if result.violation == nil && *showsLog {
				t.Log(result.describe(trial.site))
			}
			if result.violation != nil {
				t.Errorf("repeat this with -run '%s' -seed %d -seeds 1\n%s", t.Name(), trial.seed, report(t, trial.scenario, result))
			}
		})
	}
}

// tallies has what each trial has reached, so that TestExtendedReach need not play it again.
var tallies = map[string]tally{}

func (tr trial) key() string { return fmt.Sprint(tr.name, tr.seed, tr.site.text(listedServers, "")) }

func (tr trial) outcome(t *testing.T) outcome {
	result := judge(t, tr.scenario)
	tallies[tr.key()] = result.reached
	return result
}

// judge plays a scenario, and applies all five rules.
func judge(t *testing.T, s scenario) outcome {
	result := playInVirtualTime(t, s)
	if plain, hasInserted := s.withoutInserted(); hasInserted && result.violation == nil {
		return judgeInvisible(result, playInVirtualTime(t, plain))
	}
	return result
}

func playInVirtualTime(t *testing.T, s scenario) (result outcome) {
	// With one thread, what happens at one instant mostly has the same order each time.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	// The heap is small, so the default would spend much of the time on collecting it.
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	// The directors synchronise their state to the disk very often, which is free in memory.
	dir, err := os.MkdirTemp("/dev/shm", "luavs-simulation")
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	synctest.Test(t, func(*testing.T) { result = play(s, dir) })
	return result
}

// report returns the story of the smallest scenario that violates the same rule.
func report(t *testing.T, s scenario, result outcome) string {
	fails := func(candidate scenario) bool {
		next := judge(t, candidate)
		if next.violation == nil || next.violation.rule != result.violation.rule {
			return false
		}
		s, result = candidate, next
		return true
	}
	if *shrinks {
		faults.Shrink(s.steps, func(steps []step) bool { return fails(scenario{s.site, steps}) })
		needed := s.site.features[:s.site.neededFeatures]
		faults.Shrink(s.site.features[len(needed):], func(features []feature) bool {
			smaller := s
			smaller.site.features = slices.Concat(needed, features)
			return fails(smaller)
		})
	}
	return result.describe(s.site)
}

func (o outcome) describe(s site) string {
	text := fmt.Sprintf("The site: %v\n%v", s, o)
	if *showsLog {
		text += "\n" + s.text(listedServers, "") + o.log
	}
	return text
}
