package repo

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// stagesMakefile has a target whose output is that of go test with one failure among passing tests, and one with many
// packages.
const stagesMakefile = `
first:
	@echo PASS
second:
	@printf -- '--- FAIL: TestDrain (1.00s)\n    drain_test.go:1: refused\nFAIL\nPASS\nFAIL\texample/e2e\t2.0s\n'
	@exit 1
third:
	@printf 'ok  \texample/cached\t(cached)\nok  \texample/slow\t125.3s\n'
	@for n in 1 2 3 4 5 6 7 8 9; do printf 'ok  \texample/quick%s\t0.%ss\n' $$n $$n; done
`

// runStages runs steps of .ci/stages in a directory with stagesMakefile, and returns the output.
func runStages(t *testing.T, steps ...string) (string, error) {
	t.Helper()
	scripts, err := filepath.Abs("../../../../.ci")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(scripts, filepath.Join(dir, ".ci")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "Makefile"), []byte(stagesMakefile), 0o644); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(filepath.Join(dir, ".ci", "stages"), steps...).CombinedOutput()
	return string(out), err
}

func TestStagesEndWithTheFailedTests(t *testing.T) {
	out, err := runStages(t, "first second")

	if err == nil {
		t.Error("the stages succeeded, want a failure")
	}
	const want = "second: --- FAIL: TestDrain (1.00s)\nsecond: FAIL\texample/e2e\t2.0s\n"
	if !strings.HasSuffix(out, want) {
		t.Errorf("got\n%s\nwant it to end with\n%s", out, want)
	}
}

func TestEveryStageRunsAfterAFailure(t *testing.T) {
	out, err := runStages(t, "second", "first third")

	if err == nil {
		t.Error("the stages succeeded, want a failure")
	}
	for _, want := range []string{`second: +FAILED`, `first: +passed`, `third: +passed`, `together: +FAILED`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("got\n%s\nwant a match for %s", out, want)
		}
	}
}

func TestStagesNameTheTenSlowestPackages(t *testing.T) {
	out, _ := runStages(t, "second third")

	want := regexp.MustCompile(`The slowest packages:
 +2:05  example/slow \(third\)
 +0:02  example/e2e \(second\)
( +0:00  example/quick\d \(third\)
){8}
`)
	if !want.MatchString(out) {
		t.Errorf("got\n%s\nwant a match for\n%s", out, want)
	}
}

func TestStagesPassIfAllTargetsDo(t *testing.T) {
	out, err := runStages(t, "first third")
	if err != nil {
		t.Errorf("the stages failed: %v", err)
	}
	for _, want := range []string{`first: +passed in`, `third: +passed in`, `together: +passed in`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("got\n%s\nwant a match for %s", out, want)
		}
	}
}

// foldersOf returns a function that reports whether a file is in one of the packages that a variable of the Makefile lists.
func foldersOf(t *testing.T, variable string) func(path string) bool {
	t.Helper()
	makefile, err := os.ReadFile("../../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`(?m)^` + variable + ` +:=((?:.*\\\n)*.*)`).FindSubmatch(makefile)
	if found == nil {
		t.Fatalf("the Makefile has no variable %s", variable)
	}
	return func(path string) bool {
		folder := "./" + strings.TrimPrefix(filepath.Dir(path), "../../../../")
		return slices.ContainsFunc(strings.Fields(string(found[1])), func(pattern string) bool {
			parent, hasChildren := strings.CutSuffix(pattern, "/...")
			return folder == parent || hasChildren && strings.HasPrefix(folder, parent+"/")
		})
	}
}

// make kernel selects by folder and by name, and would leave out any other kernel test in silence.
func TestMakeKernelFindsEveryKernelTest(t *testing.T) {
	isListed, isE2E := foldersOf(t, "KERNEL"), foldersOf(t, "E2E")
	testName := regexp.MustCompile(`(?m)^func (Test\w+)\(t `)
	for _, path := range goFiles(t) {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(string(source), "//go:build kernel") {
			continue
		}
		for _, found := range testName.FindAllStringSubmatch(string(source), -1) {
			if !strings.Contains(found[1], "Kernel") {
				t.Errorf("%s: %s needs Kernel in its name", path, found[1])
			}
			if !isListed(path) && !isE2E(path) {
				t.Errorf("%s: add the folder of %s to KERNEL in the Makefile", path, found[1])
			}
		}
	}
}

// In the other folders, a real server would compete for the CPUs with the simulations and with make lint.
func TestRealServersRunInTheStageForRealTime(t *testing.T) {
	isRealTime := foldersOf(t, "REAL_TIME")
	test := regexp.MustCompile(`(?ms)^func (Test\w+)\(t .*?^\}`)
	for _, path := range slices.DeleteFunc(goFiles(t), isRealTime) {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range test.FindAllStringSubmatch(string(source), -1) {
			body, name := found[0], found[1]
			isElsewhere := strings.HasPrefix(name, "TestExtended") || strings.Contains(name, "Kernel")
			if strings.Contains(body, "servertest.Installed(") && !isElsewhere {
				t.Errorf("%s: move %s to a folder of REAL_TIME in the Makefile, or make it an extended test", path, name)
			}
		}
	}
}
