package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"luavs/cmd/luavs/simulate"
	"luavs/cmd/luavs/terminal"
)

// searchFaults implements luavs test --faults.
func (o *testOptions) searchFaults(paths []string, run *testRun, progress io.Writer) error {
	if o.only.String() != "" {
		return usagef("--run selects tests, and cannot be used with --faults")
	}
	policies, err := findPolicies(paths)
	if err != nil {
		return fmt.Errorf("test: %w", err)
	}
	for _, policy := range policies {
		canContinue := true
		search := simulate.FaultSearch{
			Policy: policy, AllowedOut: o.allowedOut, Limit: o.timeout,
			Progress: progressPrinter(progress, policy),
			Advise:   func(a simulate.Advice) { printAdvice(run.out, policy, a) },
		}
		search.Run(func(r simulate.Result, test string) {
			canContinue = run.add(r)
			if test != "" {
				fmt.Fprintf(run.out, "\n-- To reproduce this, add the following test to %s.\n%s\n", testFileOf(policy), test)
			}
		})
		if !canContinue {
			break
		}
	}
	return run.finish()
}

// progressInterval is the time between two lines of progress. The search of a small policy ends before the first.
const progressInterval = 5 * time.Second

func progressPrinter(w io.Writer, policy string) func(scenarios int) {
	began := time.Now()
	printed := began
	return func(scenarios int) {
		if time.Since(printed) >= progressInterval {
			printed = time.Now()
			fmt.Fprintf(w, "searching %s: %d scenarios in %v\n", policy, scenarios, time.Since(began).Round(time.Second))
		}
	}
}

func printAdvice(w io.Writer, policy string, a simulate.Advice) {
	for _, note := range a.Notes {
		fmt.Fprintln(w, "    NOTE elsewhere in the search:", terminal.Line(note))
	}
	for _, hint := range a.Hints() {
		fmt.Fprintln(w, "    HINT", terminal.Line(hint))
	}
	for _, hint := range a.PairHints {
		fmt.Fprintln(w, "    HINT", terminal.Line(hint.Text))
		fmt.Fprintf(w, "\n-- To see this, add the following test to %s.\n%s\n%s\n\n", testFileOf(policy), hint.Test, hint.Cure)
	}
	if a.Mocks != "" {
		fmt.Fprintf(w, "\n-- To search further, add the following test to %s, and put in realistic values.\n%s\n", testFileOf(policy), a.Mocks)
	}
}

// testFileOf returns the name of the file with the tests of a policy.
func testFileOf(policy string) string { return strings.TrimSuffix(policy, ".lua") + "_test.lua" }

// findPolicies returns the named files, and the policies of directories. As for luavs run, Lua files in their
// subdirectories are modules. A test file stands for its policy.
func findPolicies(paths []string) (files []string, err error) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			name, isTest := strings.CutSuffix(path, "_test.lua")
			if isTest {
				path = name + ".lua"
			}
			files = append(files, filepath.Clean(path))
			continue
		}

		names, _ := fs.Glob(os.DirFS(path), "[^.]*.lua") // the pattern is valid
		names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.lua") })
		if len(names) == 0 {
			return nil, errors.New(path + " has no policy: subdirectories are not searched, so name the policy files or the directories that contain them")
		}
		for _, name := range names {
			files = append(files, filepath.Join(path, name))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(files))), nil
}
