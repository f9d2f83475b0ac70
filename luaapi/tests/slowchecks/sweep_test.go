//go:build !race

package slowchecks

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"luavs/cmd/luavs/simulate"
	"luavs/internal/testkit/servertest"
)

var seed = flag.Uint64("seed", 1, "chooses the rows, and the moment at which each story begins")

// Each line is a setting, with its values as fields of a Lua table. The empty string leaves the default, and all
// durations are in seconds.
var (
	timings = []setting{
		{
			"", "every = 10", "every = 30", "every = 60", "every = 300", "every = 60, beside_fast_check = true",
			`cron = "* * * * *", interval = 60`, `cron = "*/5 * * * *", interval = 300`, `rules = "keepalived", interval = 60`,
		},
		{"", "rise = 1", "rise = 5"},
		{"", "fall = 1", "fall = 5"},
		{"", "downinter = 20", "downinter = 300"},
		{"", "fastinter = 1"},
		{"", "timeout = 10"},
		{"", "boot = 0", "boot = 40", "boot = 180"},
	}
	options = []setting{
		{"", `death = "dies"`},
		{"", "slow_start = 120"},
		{"", "hold_down = 30"},
		{"", "fail_open = true"},
		{"", "quorum = 200", "quorum = 150, hysteresis = 50"},
		{"", `on_down = "zero"`, `on_down = "drain"`},
		{"", "has_backup = true"},
		{"", `per = "machine"`},
		{"", "max = 1", "max = 4"},
		{"", "at_once = 3"},
		{"", "retry = true"},
		{"", "settle = 300"},
		{"", "backoff = 120"},
	}
)

func TestSample(t *testing.T) {
	servertest.Slow(t)
	play(t, []row{
		{"every = 30", "slow_start = 120", "quorum = 200"},
		{`cron = "*/5 * * * *", interval = 300`},
		{"every = 60", "downinter = 300", "has_backup = true"},
	})
}

// TestExtendedEachTiming shows which setting is to blame if many pairs fail.
func TestExtendedEachTiming(t *testing.T) {
	servertest.Extended(t)
	rows := []row{{}}
	for _, values := range timings {
		for _, value := range values[1:] {
			rows = append(rows, row{value})
		}
	}
	play(t, rows)
}

func TestExtendedAllPairs(t *testing.T) {
	servertest.Extended(t)
	play(t, allPairs(slices.Concat(timings, options), rand.New(rand.NewPCG(*seed, 0))))
}

func play(t *testing.T, rows []row) {
	// The heap is small, so the default would spend much of the time on collecting it.
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	dice := rand.New(rand.NewPCG(*seed, 0))
	for i, r := range rows {
		fields := fmt.Sprintf("{ phase = %.2f, %v }", dice.Float64(), r)
		t.Run(fmt.Sprintf("row%02d", i), func(t *testing.T) {
			stories := openStories(t, fields)
			for _, name := range stories.Names {
				t.Run(name, func(t *testing.T) {
					result := stories.Run(name)
					if result.Err != nil {
						t.Errorf("with %s (-seed %d):\n%s", fields, *seed, result.Report(true))
					}
				})
			}
		})
	}
}

// openStories returns the stories, which find the settings in a file beside them.
func openStories(t *testing.T, fields string) *simulate.Suite {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "row.lua"), []byte("return "+fields), 0o600); err != nil {
		t.Fatal(err)
	}
	stories, err := simulate.Open(filepath.Join(dir, "stories.lua"), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return stories
}
