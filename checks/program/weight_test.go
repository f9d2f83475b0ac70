package program

import (
	"context"
	"path/filepath"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestWeightSources(t *testing.T) {
	weigh := func(r check.Result, kind check.AdviceKind, value int) check.Result {
		r.Advice = check.Advice{Kind: kind, Value: value}
		return r
	}
	const configured = 10
	tests := []struct {
		name, text string
		from       WeightSource
		want       check.Result
	}{
		{"exit: 0 keeps the weight", "exit 0", ExitWeight, checktest.Passing("exit code 0")},
		{"exit: 1 is a fail", "exit 1", ExitWeight, checktest.Fail(check.Exit, "exit code 1")},
		{"exit: 2 is weight 0", "exit 2", ExitWeight, weigh(checktest.Passing("exit code 2"), check.AddWeight, -configured)},
		{"exit: 3 is weight 1", "exit 3", ExitWeight, weigh(checktest.Passing("exit code 3"), check.AddWeight, 1-configured)},
		{"exit: 12 is the configured weight", "echo idle; exit 12", ExitWeight, weigh(checktest.Passing("exit code 12: idle"), check.AddWeight, 0)},
		{"exit: 255 is weight 253", "exit 255", ExitWeight, weigh(checktest.Passing("exit code 255"), check.AddWeight, 253-configured)},
		{"exit: a signal is a fail without weight", "kill -9 $$", ExitWeight, checktest.Fail(check.Signal, "killed by SIGKILL")},
		{"none: the code sets no weight", "echo 50; exit 50", NoWeight, checktest.Fail(check.Exit, "exit code 50: 50")},
		{"none: the output sets no weight", "echo weight 50", NoWeight, checktest.Passing("exit code 0: weight 50")},

		{"output: a word and a number", "echo weight 50; echo weight 60", OutputWeight, weigh(checktest.Passing("exit code 0: weight 50"), check.SetWeight, 50)},
		{"output: a number", "echo 0", OutputWeight, weigh(checktest.Passing("exit code 0: 0"), check.SetWeight, 0)},
		{"output: the largest number", "echo 2147483647", OutputWeight, weigh(checktest.Passing("exit code 0: 2147483647"), check.SetWeight, 2147483647)},
		{"output: a percentage", "echo 50%", OutputWeight, weigh(checktest.Passing("exit code 0: 50%"), check.ScaleWeight, 50)},
		{"output: a word and a percentage", "printf 'weight 150%%'", OutputWeight, weigh(checktest.Passing("exit code 0: weight 150%"), check.ScaleWeight, 150)},
		{"output: nothing", "exit 0", OutputWeight, checktest.Passing(`no weight in its output: weight "": want an integer from 0 up, or a percentage from 0% to 25600%`)},
		{"output: too large", "echo 2147483648", OutputWeight, checktest.Passing(`no weight in its output: weight "2147483648": want an integer from 0 up, or a percentage from 0% to 25600%`)},
		{"output: below zero", "echo weight -1", OutputWeight, checktest.Passing(`no weight in its output: weight "-1": want an integer from 0 up, or a percentage from 0% to 25600%`)},
		{"output: on stderr", "echo 50 >&2", OutputWeight, checktest.Passing(`no weight in its output: weight "": want an integer from 0 up, or a percentage from 0% to 25600%`)},
		{"output: of a fail", "echo weight 50; exit 2", OutputWeight, checktest.Fail(check.Exit, "exit code 2: weight 50")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			e, err := NewExec(script(t, tt.text), KeepalivedConvention, tt.from)
			if err != nil {
				t.Fatal(err)
			}
			checktest.Expect(t, e.Check(t.Context(), check.Target{Addr: server, Weight: configured}), tt.want)
		})
	}
}

// TestKilledProgramSetsNoWeight has a mistake that keepalived once had: a script that
// its timeout ended raised the weight (acassen/keepalived#2720).
func TestKilledProgramSetsNoWeight(t *testing.T) {
	for from, last := range map[WeightSource]string{ExitWeight: "exit 50", OutputWeight: "exit 0"} {
		ready := filepath.Join(t.TempDir(), "ready")
		text := `echo weight 50; trap "` + last + `" TERM; : >` + ready + `; sleep 1000 & wait`
		e, err := NewExec(script(t, text), KeepalivedConvention, from)
		if err != nil {
			t.Fatal(err)
		}
		checktest.Expect(t, e.Check(untilFileExists(t, ready), check.Target{Addr: server, Weight: 10}),
			checktest.Fail(check.Timeout, "no answer in time (program stopped: weight 50)"))
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if r := e.Check(ctx, check.Target{Addr: server, Weight: 10}); r.Outcome != check.Unknown || r.Advice != (check.Advice{}) {
			t.Errorf("%s, our own end: got %+v", from, r)
		}
	}
}
