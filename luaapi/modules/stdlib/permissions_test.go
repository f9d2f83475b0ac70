package stdlib_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/host"
)

func TestNothingIsAllowedByDefault(t *testing.T) {
	for script, want := range map[string]string{
		`file.read("/etc/passwd")`:                        "file.read: files are not allowed here: start luavs with --allow-files=/etc",
		`env.get("HOME")`:                                 "start luavs with --allow-env=HOME",
		`exec.run { "true" }`:                             "programs are not allowed here: start luavs with --allow-exec",
		`exec.shell("true")`:                              "programs are not allowed here",
		`pcall(exec.run, {}) exec.run { "x", user = "" }`: "programs are not allowed here",
	} {
		b := luatest.New(t)
		b.Host.Allow = host.Permissions{}
		if _, err := b.Run(t, t.Context(), script); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", script, err, want)
		}
	}
}

func TestProgramsRunAsUsersThatAreAllowed(t *testing.T) {
	b := luatest.New(t)
	b.Host.Allow.Programs.Users = []string{"nobody", "daemon"}
	for script, want := range map[string]string{
		`exec.run { "true", user = "root" }`:    `field "user": programs run as nobody or daemon here, got "root"; start luavs with --exec-user root`,
		`exec.shell("true", { user = "root" })`: `programs run as nobody or daemon here`,
	} {
		if _, err := b.Run(t, t.Context(), script); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", script, err, want)
		}
	}
}

func TestEnv(t *testing.T) {
	t.Setenv("LUAVS_TEST_VARIABLE", "x y")
	b := luatest.New(t)
	b.Host.Loading.Store(true) // it may be used then
	if got := b.Must(t, `print(env.get("LUAVS_TEST_VARIABLE"), env.get("LUAVS_TEST_VARIABLE", "default"))`); got != "x y\tx y" {
		t.Errorf("printed %q", got)
	}
	os.Unsetenv("LUAVS_TEST_VARIABLE")
	if got := b.Must(t, `print(env.get("LUAVS_TEST_VARIABLE"), env.get("LUAVS_TEST_VARIABLE", "default"))`); got != "nil\tdefault" {
		t.Errorf("printed %q", got)
	}
}

// A program that others can change may not run as root.
func TestProgramsOfRootAreRootsOwn(t *testing.T) {
	program := filepath.Join(put(t, map[string]string{"p": "#!/bin/sh\necho ran\n"}), "p")
	if err := os.Chmod(program, 0o777); err != nil {
		t.Fatal(err)
	}
	b := luatest.New(t)
	b.Set("program", program)
	got := b.Must(t, `local run, why = exec.run { program } print(run and run.stdout or why)`)
	want := "exec " + program + ": " + program + " can be written by others (-rwxrwxrwx), which lets them control LuaVS; run chmod go-w " + program
	if os.Geteuid() != 0 {
		want = "ran\n"
	}
	if got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

// The interpreter of a script runs in its place.
func TestTheInterpreterOfAProgramOfRootIsRootsOwn(t *testing.T) {
	dir := put(t, map[string]string{"sh": "#!/bin/sh\nexec /bin/sh \"$@\"\n"})
	scripts := map[string]string{"direct": "#!" + dir + "/sh -e", "indirect": "#!" + dir + "/direct", "looked up": "#!/usr/bin/env -S sh -e"}
	for name, line := range scripts {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(line+"\necho ran\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	b := luatest.New(t)
	b.Set("dir", dir)
	for mode, want := range map[os.FileMode]string{0o755: "ran\n", 0o757: dir + "/sh can be written by others"} {
		if err := os.Chmod(filepath.Join(dir, "sh"), mode); err != nil {
			t.Fatal(err)
		}
		if os.Geteuid() != 0 {
			want = "ran\n"
		}
		for name := range scripts {
			b.Set("program", filepath.Join(dir, name))
			got := b.Must(t, `local run, why = exec.run { program, env = { PATH = dir .. ":/usr/bin:/bin" } } print(run and run.stdout or why)`)
			if !strings.Contains(got, want) {
				t.Errorf("%s, mode %v: printed %q, want %q", name, mode, got, want)
			}
		}
	}
}

// Only --allow-env gives variables to a policy, whatever files it may read.
func TestTheEnvironmentCannotBeReadAsAFile(t *testing.T) {
	t.Setenv("LUAVS_TEST_VARIABLE", "s3cret")
	b := luatest.New(t)
	for _, folder := range []string{"/", "/proc"} {
		b.Host.Allow = host.Permissions{Folders: []string{folder}}
		for _, path := range []string{"/proc/self/environ", "/proc/thread-self/environ"} {
			b.Set("path", path)
			got := b.Must(t, `local text, why = file.read(path) print(text or why)`)
			if want := path + ": contains environment variables; start luavs with --allow-env=NAME and call env.get"; got != want {
				t.Errorf("%s with --allow-files=%s: %q", path, folder, got)
			}
		}
		if got := b.Must(t, `print(#file.read("/proc/uptime") > 0)`); got != "true" {
			t.Errorf("another file of /proc: %s", got)
		}
	}
}
