package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/simulate"
	"luavs/cmd/luavs/terminal"
	"luavs/internal/secret"
)

type testOptions struct {
	only    *regexp.Regexp
	verbose bool
	strict  bool
	timeout time.Duration
	junit   string

	faults     bool
	allowedOut []string
}

func testCommand() command {
	o := &testOptions{only: regexp.MustCompile(""), timeout: time.Minute}
	return command{
		name:     "test",
		operands: policyPaths,
		summary:  "Run the unit tests of policies, or search them for faults, in a simulation",
		example:  "luavs test --faults /etc/luavs",
		flags: []cli.Flag{
			boolFlag("faults", &o.faults, "instead of running tests, make servers and calls fail, and report bugs and servers that stay out of rotation"),
			listFlag("allow-out", &o.allowedOut, "with --faults, accept that a server stays out of rotation if this `TEXT` is its name, its address or the reason of its drain"),
			funcFlag("run", "run only the tests whose names match this `REGEXP`", o.setOnly),
			boolFlag("v", &o.verbose, "print the timeline of every test"),
			boolFlag("strict", &o.strict, "with --faults, also fail a search that has a HINT about a pair, or a NOTE such as one for a missing mock"),
			durationFlag("timeout", &o.timeout, positiveDuration, "fail a test that takes longer than this `DURATION` of real time"),
			optionalStringFlag("junit", &o.junit, "also write the results to this `FILE` as JUnit XML"),
		},
		run: o.run,
	}
}

func (o *testOptions) run(paths []string, env Env) error {
	run := testRun{testOptions: o, out: env.Out}
	secret.Use(secret.Key{}) // when a check runs follows from its name, and so from the key

	defer daemon.TuneCollectorForCommand()()

	if o.faults {
		return o.searchFaults(paths, &run, env.Err)
	}
	if len(o.allowedOut) > 0 {
		return usagef("--allow-out needs --faults")
	}
	files, err := findTests(paths)
	if err != nil {
		return fmt.Errorf("test: %w", err)
	}
	for _, file := range files {
		if !run.file(file) {
			break
		}
	}
	return run.finish()
}

func (o *testOptions) setOnly(pattern string) (err error) {
	o.only, err = regexp.Compile(pattern)
	return err
}

// errorForGaps returns the error of a result that has gaps, or nil if it passes. A search needs no test file, so it often
// lacks mocks.
func (o *testOptions) errorForGaps() error {
	switch {
	case !o.faults:
		return errors.New("the test proves less than it seems to; correct what its notes describe")
	case o.strict:
		return errors.New("--strict allows no NOTE")
	}
	return nil
}

// findTests returns the test files below directories, those of policies, and those that are named.
func findTests(paths []string) (files []string, err error) {
	for _, path := range paths {
		before := len(files)
		if name, isLua := strings.CutSuffix(path, ".lua"); isLua {
			path = strings.TrimSuffix(name, "_test") + "_test.lua"
		} else {
			path += "/" // it may be a link
		}
		err := filepath.WalkDir(path, func(file string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && strings.HasSuffix(file, "_test.lua") && e.Name()[0] != '.' {
				files = append(files, filepath.Clean(file))
			}
			return err
		})
		if err == nil && len(files) == before {
			err = fmt.Errorf("%s has no *_test.lua; docs/how-to/testing.md says how to write one", path)
		}
		if err != nil {
			return nil, err
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(files))), nil
}

// A testRun prints and collects results.
type testRun struct {
	*testOptions
	out     io.Writer
	results []simulate.Result
	failed  int

	incomplete int // these have neither passed nor failed
}

// file runs the tests of a file, and reports whether more can run.
func (t *testRun) file(path string) bool {
	suite, err := simulate.Open(path, t.timeout)
	if err != nil {
		return t.add(simulate.Result{File: path, Name: "the file loads", Err: err})
	}
	for _, name := range suite.Names {
		if t.only.MatchString(name) && !t.add(suite.Run(name)) {
			return false
		}
	}
	return true
}

func (t *testRun) add(r simulate.Result) (more bool) {
	if r.Err == nil && len(r.Gaps) > 0 {
		r.Err = t.errorForGaps()
	}
	if r.Err == nil && r.HasPairHints && t.strict {
		r.Err = errors.New("--strict allows no HINT about a pair")
	}
	verdict := "ok  "
	t.results = append(t.results, r)
	if r.Err != nil {
		verdict, t.failed = "FAIL", t.failed+1
	} else if r.IsIncomplete {
		verdict, t.incomplete = "incomplete", t.incomplete+1
	}
	took := r.Took.Round(time.Millisecond)
	times := fmt.Sprintf("%v simulated in %v", r.Played, took)
	if errors.Is(r.Err, simulate.ErrTooLong) && r.Played == 0 {
		times = fmt.Sprintf("stopped after %v", took) // Only a test that ends knows its simulated time.
	}
	fmt.Fprintf(t.out, "%s %s: %s (%s)\n", verdict, r.File, terminal.Line(r.Name), times)
	for _, note := range slices.Concat(r.Gaps, r.Remarks) {
		fmt.Fprintln(t.out, "    NOTE", terminal.Line(note))
	}
	if r.Err != nil || t.verbose {
		fmt.Fprint(t.out, r.Report(t.verbose))
	}
	return !errors.Is(r.Err, simulate.ErrTooLong)
}

func (t *testRun) finish() error {
	if len(t.results) == 0 {
		return fmt.Errorf("test: no test matches --run %s", t.only)
	}
	fmt.Fprintf(t.out, "%d passed, %d failed", len(t.results)-t.failed-t.incomplete, t.failed)
	if t.incomplete > 0 {
		fmt.Fprintf(t.out, ", %d incomplete", t.incomplete)
	}
	fmt.Fprintln(t.out)
	if t.junit != "" {
		if err := os.WriteFile(t.junit, simulate.JUnit(t.results), 0o644); err != nil {
			return fmt.Errorf("test: %w", err)
		}
	}
	if t.failed > 0 {
		return errReported
	}
	return nil
}
