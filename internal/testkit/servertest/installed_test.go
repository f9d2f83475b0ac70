package servertest

import (
	"runtime"
	"strconv"
	"sync"
	"testing"
)

// An outcome is how a test ends.
type outcome string

const (
	ran     outcome = "ran"
	skipped outcome = "skipped"
	failed  outcome = "failed"
)

// A spy is a test that only notes how it ends.
type spy struct {
	testing.TB
	outcome outcome
}

func (s *spy) Skip(...any)           { s.end(skipped) }
func (s *spy) Skipf(string, ...any)  { s.end(skipped) }
func (s *spy) Fatalf(string, ...any) { s.end(failed) }

func (s *spy) end(how outcome) {
	s.outcome = how
	runtime.Goexit()
}

func outcomeOf(t *testing.T, gate func(testing.TB)) outcome {
	test := &spy{TB: t, outcome: ran}
	var running sync.WaitGroup
	running.Go(func() { gate(test) })
	running.Wait()
	return test.outcome
}

func TestAGateSkipsATestOrFailsItUnderMake(t *testing.T) {
	lackRoot := func(t testing.TB) { lack(t, "root") }
	for _, tt := range []struct {
		name          string
		gate          func(testing.TB)
		all, extended string
		want          outcome
	}{
		{"a missing prerequisite in go test", lackRoot, "", "", skipped},
		{"a missing prerequisite in make test", lackRoot, "1", "", failed},
		{"an extended test in go test", Extended, "", "", skipped},
		{"an extended test in make test", Extended, "1", "", skipped},
		{"an extended test in make test-all", Extended, "1", "1", ran},
	} {
		t.Setenv("LUAVS_TEST_ALL", tt.all)
		t.Setenv("LUAVS_TEST_EXTENDED", tt.extended)

		if got := outcomeOf(t, tt.gate); got != tt.want {
			t.Errorf("%s: the test %s, want: %s", tt.name, got, tt.want)
		}
	}
}

func TestOnlyMakeTestLeavesOutCombinations(t *testing.T) {
	const combinations = 200
	for sample, want := range map[string]struct{ least, most int }{"": {combinations, combinations}, "1": {30, 50}} {
		t.Setenv("LUAVS_TEST_SAMPLE", sample)
		played := 0
		for i := range combinations {
			t.Run(sample+"/"+strconv.Itoa(i), func(t *testing.T) {
				if outcomeOf(t, Sampled) == ran {
					played++
				}
			})
		}
		if played < want.least || played > want.most {
			t.Errorf("with LUAVS_TEST_SAMPLE=%s, %d combinations ran, want %d to %d", sample, played, want.least, want.most)
		}
	}
}
