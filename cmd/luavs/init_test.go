package main

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// maxInitialised limits how much the initialisation of the project's packages may allocate, in bytes. It
// delays every command, so large tables and regular expressions are created when they are first used.
// Package fmt is not for initialisation: under the race detector it allocates a random amount.
const maxInitialised = 12_000

func TestInitialisationAllocatesLittle(t *testing.T) {
	command := exec.Command(os.Args[0], "version")
	command.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1", "GODEBUG=inittrace=1")
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var packages []string
	total := 0
	for line := range strings.Lines(string(out)) { // init luavs/checks @1.4 ms, 0.003 ms clock, 504 bytes, 4 allocs
		words := strings.Fields(line)
		if len(words) != 11 || words[0] != "init" || !strings.HasPrefix(words[1], "luavs/") {
			continue
		}
		n, err := strconv.Atoi(words[7])
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		total += n
		packages = append(packages, line)
	}
	if len(packages) < 3 || total > maxInitialised {
		t.Errorf("%d bytes are allocated; the limit is %d:\n%s", total, maxInitialised, strings.Join(packages, ""))
	}
}
