package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// prerequisites watches what the flags of the daemon name. The daemon has read or opened much of that once, and would
// otherwise notice a loss only at its next start. The credential files of policies are watched by package reload.
type prerequisites struct {
	missing atomic.Pointer[[]problem.Problem]
}

// run examines the prerequisites until ctx is cancelled. It has a task of its own, because a disk can be slow.
func (w *prerequisites) run(ctx context.Context, c Config) {
	for {
		var all []problem.Problem
		for _, text := range missingPrerequisites(c) {
			all = append(all, problem.New(problem.PrerequisiteMissing, text).About(text))
		}
		w.missing.Store(&all)
		select {
		case <-ctx.Done():
			return
		case <-time.After(retryInterval):
		}
	}
}

func (w *prerequisites) problems() []problem.Problem {
	if all := w.missing.Load(); all != nil {
		return *all
	}
	return nil
}

// missingPrerequisites describes what a start with these settings would lack.
func missingPrerequisites(c Config) (all []string) {
	note := func(flag string, err error) {
		if err != nil {
			all = append(all, flag+": "+textfmt.OneLine(err.Error()))
		}
	}
	for _, dir := range c.Allow.Folders {
		note("--allow-files", verifyReadable(dir))
	}
	if c.NoWatch {
		// A daemon that watches its policies reports this as a rejected policy.
		note("policy", verifyPolicies(c.Policies))
	}
	for _, dir := range c.Allow.Programs.Folders {
		note("--allow-exec", verifyExists(dir))
	}
	if c.Allow.Programs.Allowed {
		for _, name := range c.Allow.Programs.Users {
			_, err := user.Lookup(name)
			note("--exec-user", err)
		}
	}
	note("--status-group", verifyGroup(c.StatusGroup))
	note("--report-group", verifyGroup(c.ReportGroup))
	note("--share", verifyShare(c.Share))
	note("--state", verifyState(c.stateDir()))
	return slices.Compact(all)
}

func verifyExists(path string) error {
	_, err := os.Stat(path)
	return err
}

// verifyReadable returns an error unless the daemon can open a path. Files are confined to an allowed directory by
// opening that directory, so permission to enter it is not enough.
func verifyReadable(path string) error {
	err := access(path, unix.R_OK)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// access is [unix.Access], but respects capabilities if the kernel has faccessat2 and permits it. Without that call,
// [unix.Faccessat] would guess from the mode bits, and overlook ACLs and read-only file systems.
func access(path string, mode uint32) error {
	err := unix.Access(path, mode)
	if !errors.Is(err, unix.EACCES) {
		return err
	}
	withCapabilities := unix.Faccessat2(unix.AT_FDCWD, path, mode, unix.AT_EACCESS)
	isUnavailable := errors.Is(withCapabilities, unix.ENOSYS) || errors.Is(withCapabilities, unix.EPERM)
	if isUnavailable {
		return err
	}
	return withCapabilities
}

// verifyPolicies returns an error if the daemon is denied a policy file or directory. A missing one is no error,
// because a deployment may be replacing it.
func verifyPolicies(paths []string) error {
	all := slices.Clone(paths)
	for _, path := range paths {
		names, _ := fs.Glob(os.DirFS(path), "[^.]*.lua") // the pattern is valid
		for _, name := range names {
			file := filepath.Join(path, name)
			info, err := os.Stat(file)
			isDirectory := err == nil && info.IsDir()
			if !isDirectory {
				all = append(all, file)
			}
		}
	}
	for _, path := range all {
		err := verifyReadable(path)
		if errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return nil
}

func verifyGroup(name string) error {
	if name == "" {
		return nil
	}
	_, err := user.LookupGroup(name)
	return err
}

// verifyShare reads the credential files of the settings, which may be nil.
func verifyShare(spec *cluster.Spec) error {
	switch {
	case spec == nil:
		return nil
	case spec.SecretFile != "":
		return cluster.CheckSecret(spec.SecretFile)
	case spec.TLS.AwaitsFiles:
		// Package reload reports TLS files that were usable at the start.
		if _, err := spec.TLS.Config(); err != nil {
			return err
		}
	}
	_, err := spec.PasswordFile.Or("")
	return err
}

// verifyState returns an error if the daemon could not read or replace its saved state. A missing file is no error
// here, because the store reports or repairs that itself.
func verifyState(dir string) error {
	if dir == "" {
		return nil
	}
	for _, need := range []struct {
		name string
		mode uint32
	}{{".", unix.W_OK | unix.X_OK}, {"lock", unix.R_OK}, {"key", unix.R_OK}, {"state.db", unix.R_OK}} {
		path := filepath.Join(dir, need.name)
		err := access(path, need.mode)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}
