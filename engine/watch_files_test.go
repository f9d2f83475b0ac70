package engine

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/filewatch/filetest"
	"luavs/checks/servertest"
	"luavs/engine/model"
	"luavs/ipvs"
)

// reportedFile is a file check that sends the outcome of each run.
type reportedFile struct {
	checks.File
	outcomes chan checks.Outcome
}

func (s reportedFile) Check(ctx context.Context, t checks.Target) checks.Result {
	r := s.File.Check(ctx, t)
	select {
	case s.outcomes <- r.Outcome:
	case <-ctx.Done():
	}
	return r
}

func TestACheckRunsWhenItsFileChanges(t *testing.T) {
	if !servertest.Slow(t) {
		return
	}
	mark := checks.File{Path: "@/mark", Want: checks.FileAbsent}
	below := checks.File{Path: "@/etc/a/mark", Want: checks.FileAbsent}
	tests := []struct {
		name   string
		check  checks.File
		before string // the files at the start, between ;
		steps  string // steps "DO; DO: OUTCOME" between |: after each, a run has that outcome
	}{
		{"it is created and deleted", mark, "", "touch @/mark: fail|rm @/mark: pass|touch @/mark: fail"},
		{"it is renamed", mark, "touch @/new", "mv @/new @/mark: fail|mv @/mark @/old: pass"},
		{"the target of a link is created", mark, "ln there @/mark", "touch @/there: fail|rm @/there: pass"},
		{
			"its directory is created later", below, "",
			"mkdir @/etc; mkdir @/etc/a; touch @/etc/a/mark: fail|rm @/etc: pass",
		},
		{"its directory is moved and created again", below, "mkdir @/etc; mkdir @/etc/a",
			"touch @/etc/a/mark: fail|mv @/etc @/old: pass|mkdir @/etc; mkdir @/etc/a; touch @/etc/a/mark: fail"},
		{"a link to a directory is replaced", checks.File{Path: "@/now/mark", Want: checks.FileAbsent},
			"mkdir @/one; mkdir @/two; touch @/two/mark; ln one @/now; ln two @/next",
			"mv @/next @/now: fail|rm @/two/mark: pass"},
		{"a link to a link is replaced", checks.File{Path: "@/mark", Want: checks.FilePresent},
			"mkdir @/v1; touch @/v1/mark; mkdir @/v2; ln v1 @/data; ln data/mark @/mark; ln v2 @/next",
			"mv @/next @/data: fail|touch @/v2/mark: pass"},
		{
			"its number changes", checks.File{Path: "@/n", Want: checks.FileNumber}, "write 0 @/n",
			"write 1 @/n: fail|write 0 @/n: pass",
		},
		{"it has a name of the server", checks.File{Folder: "@", Want: checks.FileAbsent, Names: []string{"web1"}},
			"", "touch @/192.168.0.1: fail|rm @/192.168.0.1: pass|touch @/web1:80: fail"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			files := filetest.New(t)
			for step := range strings.SplitSeq(tt.before, ";") {
				if step != "" {
					files.Do(step)
				}
			}
			probe := reportedFile{tt.check, make(chan checks.Outcome)}
			probe.Path, probe.Folder = files.Path(probe.Path), files.Path(probe.Folder)
			runCheckOncePerDay(t, probe)
			awaitOutcome(t, probe.outcomes, "pass")
			for step := range strings.SplitSeq(tt.steps, "|") {
				do, want, _ := strings.Cut(step, ": ")
				for line := range strings.SplitSeq(do, ";") {
					files.Do(line)
				}
				awaitOutcome(t, probe.outcomes, want)
			}
		})
	}
}

// runCheckOncePerDay runs an engine with one server, whose check is due once a day.
func runCheckOncePerDay(t *testing.T, probe checks.Check) {
	ctx, stop := context.WithCancel(context.Background())
	e := New(ipvs.NewMemory(), slog.New(slog.DiscardHandler))
	ended := make(chan struct{})
	go func() { defer close(ended); e.Run(ctx) }()
	t.Cleanup(func() { stop(); <-ended })
	c := farm(probe)
	c.Services[0].Servers = c.Services[0].Servers[:1]
	c.Services[0].Servers[0].Checks[0].Schedule = model.Every(24 * time.Hour)
	if err := e.Load(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

// awaitOutcome waits for a run with an outcome. Others may come before, because a check may run while
// its files change.
func awaitOutcome(t *testing.T, found <-chan checks.Outcome, want string) {
	t.Helper()
	for end := time.After(time.Minute); ; {
		select {
		case o := <-found:
			if o.String() == want {
				return
			}
		case <-end:
			t.Fatalf("no run has the outcome %s", want)
		}
	}
}
