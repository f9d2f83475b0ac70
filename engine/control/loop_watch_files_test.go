package control

import (
	"context"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A fileScenario changes the files that a file check looks at. Commands are those of [servertest.Tree.Do], and "@" stands
// for a temporary directory. The check passes after the setup.
type fileScenario struct {
	name  string
	check checks.File
	setup []string
	steps []fileStep
}

// A fileStep has commands that are separated by semicolons, and the outcome of the check that they must cause.
type fileStep struct {
	commands string
	want     check.Outcome
}

// failsIfPresent returns a check that fails while a file exists.
func failsIfPresent(path string) checks.File { return checks.File{Path: path, Want: checks.FileAbsent} }

func TestACheckRunsWhenItsFileChanges(t *testing.T) {
	runFileScenarios(t, []fileScenario{
		{
			name:  "the number in it changes",
			check: checks.File{Path: "@/n", Want: checks.FileNumber},
			setup: []string{"write 0 @/n"},
			steps: []fileStep{{"write 1 @/n", check.Fail}, {"write 0 @/n", check.Pass}},
		},
		{
			name:  "a file that is named after the server is created and deleted",
			check: checks.File{Folder: "@", Want: checks.FileAbsent, Names: []string{"web1"}},
			steps: []fileStep{
				{"touch @/192.168.0.1", check.Fail},
				{"rm @/192.168.0.1", check.Pass},
				{"touch @/web1:80", check.Fail},
			},
		},
		{
			name:  "its directory is created later",
			check: failsIfPresent("@/etc/a/flag"),
			steps: []fileStep{
				{"mkdir @/etc; mkdir @/etc/a; touch @/etc/a/flag", check.Fail},
				{"rm @/etc", check.Pass},
			},
		},
	})
}

// Package filewatch has quick tests of which paths it watches for a file. These variations follow them to the check.
func TestExtendedACheckRunsWhenThePathToItsFileChanges(t *testing.T) {
	servertest.Extended(t)
	runFileScenarios(t, []fileScenario{
		{
			name:  "the file is created and deleted",
			check: failsIfPresent("@/flag"),
			steps: []fileStep{{"touch @/flag", check.Fail}, {"rm @/flag", check.Pass}, {"touch @/flag", check.Fail}},
		},
		{
			name:  "the file is renamed",
			check: failsIfPresent("@/flag"),
			setup: []string{"touch @/new"},
			steps: []fileStep{{"mv @/new @/flag", check.Fail}, {"mv @/flag @/old", check.Pass}},
		},
		{
			name:  "the target of a link is created",
			check: failsIfPresent("@/flag"),
			setup: []string{"ln target @/flag"},
			steps: []fileStep{{"touch @/target", check.Fail}, {"rm @/target", check.Pass}},
		},
		{
			name:  "its directory is moved and created again",
			check: failsIfPresent("@/etc/a/flag"),
			setup: []string{"mkdir @/etc", "mkdir @/etc/a"},
			steps: []fileStep{
				{"touch @/etc/a/flag", check.Fail},
				{"mv @/etc @/old", check.Pass},
				{"mkdir @/etc; mkdir @/etc/a; touch @/etc/a/flag", check.Fail},
			},
		},
		{
			name:  "a link to a directory is replaced",
			check: failsIfPresent("@/now/flag"),
			setup: []string{"mkdir @/one", "mkdir @/two", "touch @/two/flag", "ln one @/now", "ln two @/next"},
			steps: []fileStep{{"mv @/next @/now", check.Fail}, {"rm @/two/flag", check.Pass}},
		},
		{
			name:  "a link to a link is replaced",
			check: checks.File{Path: "@/flag", Want: checks.FilePresent},
			setup: []string{
				"mkdir @/v1", "touch @/v1/flag", "mkdir @/v2", "ln v1 @/data", "ln data/flag @/flag", "ln v2 @/next",
			},
			steps: []fileStep{{"mv @/next @/data", check.Fail}, {"touch @/v2/flag", check.Pass}},
		},
	})
}

// runFileScenarios runs each scenario with real files, in real time. The check is due only once a day, so each run
// after the first was caused by a change of its files.
func runFileScenarios(t *testing.T, scenarios []fileScenario) {
	servertest.Slow(t)
	for _, tt := range scenarios {
		t.Run(tt.name, func(t *testing.T) {
			files := servertest.NewTree(t)
			files.Do(tt.setup...)
			probe := reportingFileCheck{File: tt.check, outcomes: make(chan check.Outcome)}
			probe.Path = files.Path(probe.Path)
			probe.Folder = files.Path(probe.Folder)
			daily := farmCheck(probe)
			daily.Schedule = schedule.Every(24 * time.Hour)
			e := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
			startEngine(t, e)
			mustLoad(t, e, sharingFarm(1, 1, daily))
			probe.await(t, check.Pass)

			for _, step := range tt.steps {
				files.Do(strings.Split(step.commands, "; ")...)
				probe.await(t, step.want)
			}
		})
	}
}

// reportingFileCheck is a file check that also sends the outcome of each run to a channel.
type reportingFileCheck struct {
	checks.File
	outcomes chan check.Outcome
}

func (c reportingFileCheck) Check(ctx context.Context, t check.Target) check.Result {
	result := c.File.Check(ctx, t)
	select {
	case c.outcomes <- result.Outcome:
	case <-ctx.Done():
	}
	return result
}

// await waits for a run with the wanted outcome. It skips others, because the check may run between two commands.
func (c reportingFileCheck) await(t *testing.T, want check.Outcome) {
	t.Helper()
	timeout := time.After(servertest.Patience)
	for {
		select {
		case got := <-c.outcomes:
			if got == want {
				return
			}
		case <-timeout:
			t.Fatalf("within a minute, no run had the outcome %v", want)
		}
	}
}
