package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"luavs/cmd/luavs/cli"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// faultsVariable is the environment variable with the path of a file. The file says which share of the
// requests to the kernel fail in a daemon of a test.
const faultsVariable = "LUAVS_TEST_FAULTS"

// faultyKernel is a kernel that fails some requests: it rejects a change, or makes it and loses the reply,
// or returns an incomplete table. The file has the share of failures, from 0 to 1; without a file
// nothing fails.
type faultyKernel struct {
	host.Kernel
	file string
}

// breakDataplane makes the kernel of a command faulty, unless file is empty.
func breakDataplane(env *cli.Env, file string) {
	if file == "" {
		return
	}
	open := env.OpenKernel
	env.OpenKernel = func() (host.Kernel, func() error, error) {
		k, end, err := open()
		return faultyKernel{k, file}, end, err
	}
}

// fails decides whether a request fails.
func (k faultyKernel) fails() bool {
	text, err := os.ReadFile(k.file)
	if err != nil {
		return false
	}
	share, err := strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
	if err != nil || rand.Float64() >= share {
		return false
	}
	return os.WriteFile(failedFile(k.file), nil, 0o644) == nil
}

// failedFile returns the path of a file that exists once a request has failed.
func failedFile(file string) string { return file + ".failed" }

func (k faultyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := k.Kernel.Table(keys...)
	if err == nil && k.fails() {
		return table[:rand.IntN(len(table)+1)], fmt.Errorf("list services: %w", syscall.ENOBUFS)
	}
	return table, err
}

func (k faultyKernel) Apply(changes []ipvs.Change) []error {
	if _, err := os.Stat(k.file); err != nil {
		return k.Kernel.Apply(changes)
	}
	errs := make([]error, len(changes))
	for i, c := range changes {
		errs[i] = k.change(c)
	}
	if errors.Join(errs...) == nil {
		return nil
	}
	return errs
}

func (k faultyKernel) change(c ipvs.Change) error {
	fails := k.fails()
	if fails && rand.IntN(2) == 0 {
		return fmt.Errorf("%v: %w", c, syscall.ENOBUFS)
	}
	if errs := k.Kernel.Apply([]ipvs.Change{c}); errs != nil {
		return errs[0]
	}
	if fails {
		return fmt.Errorf("%v: %w", c, ipvs.ErrNoAnswer)
	}
	return nil
}

// TestFaultyKernel checks shares of 0, 1 and one half, and that some changes are made although they
// return an error.
func TestFaultyKernel(t *testing.T) {
	memory := ipvs.NewMemory()
	k := faultyKernel{memory, filepath.Join(t.TempDir(), "faults")}
	add := ipvs.Change{Op: ipvs.AddService, Service: ipvs.Service{ServiceKey: ipvs.MarkKey(1, ipvs.INET), Scheduler: "rr"}}
	for _, tt := range []struct {
		share    string
		min, max int // failures of 200 reads
	}{{"", 0, 0}, {"1", 200, 200}, {"0.5", 50, 150}} {
		if tt.share != "" {
			if err := os.WriteFile(k.file, []byte(tt.share), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		failed, lost := 0, 0
		for range 200 {
			if _, err := k.Table(); err != nil {
				failed++
			}
			memory.Flush()
			switch errs := k.Apply([]ipvs.Change{add}); {
			case errs == nil && memory.String() == "":
				t.Fatalf("share %q: no error and no change", tt.share)
			case errs != nil && memory.String() != "":
				lost++
			}
		}
		if failed < tt.min || failed > tt.max || (lost > 0) != (tt.share != "") {
			t.Errorf("share %q: %d of 200 reads failed, want %d to %d; %d changes were made and returned an error", tt.share, failed, tt.min, tt.max, lost)
		}
	}
	if _, err := os.Stat(failedFile(k.file)); err != nil {
		t.Errorf("the file for failures is missing: %v", err)
	}
}
