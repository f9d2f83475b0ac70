package program

import (
	"context"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

// script writes a shell script and returns the command that runs it.
func script(t testing.TB, text string) Command {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script")
	checktest.Write(t, path, []byte(text))
	return Command{Args: []string{"/bin/sh", path}}
}

// runCommand runs the command for at most limit.
func runCommand(t testing.TB, c Command, limit time.Duration) (Output, error) {
	t.Helper()
	ctx, cancel := context.WithTimeoutCause(t.Context(), limit, errors.New("time is up"))
	defer cancel()
	return c.Run(ctx)
}

func TestCommandOutput(t *testing.T) {
	tests := []struct {
		name string
		text string
		want Output
	}{
		{"no output", "", Output{}},
		{"both outputs", "echo out; echo err >&2", Output{Stdout: []byte("out\n"), Stderr: []byte("err\n")}},
		{"an exit code", "exit 3", Output{ExitCode: 3}},
		{"the largest exit code", "exit 255", Output{ExitCode: 255}},
		{"a signal", "kill -KILL $$", Output{ExitCode: -1, Signal: syscall.SIGKILL}},
		{"no input", "cat", Output{}},
		{"a clean environment", "env | grep -v ^PWD= | sort",
			Output{Stdout: []byte("LANG=C\n" + cleanEnv[0] + "\n")}},
		{"the working directory", "pwd", Output{Stdout: []byte("/\n")}},
		{"a pipeline is waited for", "echo a | cat | cat", Output{Stdout: []byte("a\n")}},
		{"arguments are not expanded", `echo "$0" | grep -c script`, Output{Stdout: []byte("1\n")}},
		{"output beyond the limit", "head -c 100000 /dev/zero | tr '\\0' x; echo more >&2",
			Output{Stdout: []byte(strings.Repeat("x", check.DefaultLimit)), Stderr: []byte("more\n"), Truncated: 100000 - check.DefaultLimit}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := script(t, tt.text)
			checktest.LeavesNothing(t, func() {
				got, err := runCommand(t, c, checktest.Long)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(tt.want, got); diff != "" {
					t.Errorf("want - got +\n%s", diff)
				}
			})
		})
	}
}

func TestCommandSettings(t *testing.T) {
	dir := t.TempDir()
	tests := []struct {
		name string
		c    Command
		want string
	}{
		{"a program is looked up in PATH", Command{Args: []string{"echo", "a b", "$HOME", "*"}}, "a b $HOME *\n"},
		{"the input", Command{Args: []string{"cat"}, Stdin: []byte("in\x00put")}, "in\x00put"},
		{"input that the program does not read", Command{Args: []string{"echo", "x"}, Stdin: make([]byte, 1<<20)}, "x\n"},
		{"the folder", Command{Args: []string{"/bin/pwd"}, Dir: dir}, dir + "\n"},
		{"an allowed directory", Command{Args: []string{"echo", "x"}, Folders: []string{"/nosuch", "/usr"}}, "x\n"},
		{"the environment", Command{Args: []string{"sh", "-c", "echo $A $LANG"}, Env: []string{"A=1", "LANG=de", "A=2"}}, "2 de\n"},
		{"a limit", Command{Args: []string{"echo", "abcdef"}, OutputLimit: 3}, "abc"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := runCommand(t, tt.c, checktest.Long)
			if err != nil || string(got.Stdout) != tt.want {
				t.Errorf("got %q, %v, want %q", got.Stdout, err, tt.want)
			}
		})
	}
}

func TestCommandSearchesItsOwnPATH(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/bin/echo", filepath.Join(dir, "only-here")); err != nil {
		t.Fatal(err)
	}
	c := Command{Args: []string{"only-here", "found"}, Env: []string{"PATH=.:" + dir}}
	if got, err := runCommand(t, c, checktest.Long); err != nil || string(got.Stdout) != "found\n" {
		t.Errorf("got %q, %v", got.Stdout, err)
	}
}

// TestWorkingDirectoryIsNotSearched has programs in the working directory of the
// daemon, and a PATH that leads there.
func TestWorkingDirectoryIsNotSearched(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	err := errors.Join(os.Mkdir("bin", 0o700), os.Symlink("/bin/echo", "bin/trap"), os.Symlink("/bin/echo", "trap"))
	if err != nil {
		t.Fatal(err)
	}
	c := Command{Args: []string{"trap"}, Env: []string{"PATH=.::bin"}, Dir: dir}
	if out, err := runCommand(t, c, checktest.Long); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %q, %v", out.Stdout, err)
	}
}

// TestCommandAsUser expects an error unless the tests run as root.
func TestCommandAsUser(t *testing.T) {
	got, err := runCommand(t, Command{Args: []string{"id", "-un"}, User: "daemon"}, checktest.Long)
	if os.Geteuid() == 0 {
		if err != nil || string(got.Stdout) != "daemon\n" {
			t.Errorf("got %q, %v", got.Stdout, err)
		}
		return
	}
	if !errors.Is(err, syscall.EPERM) || !strings.Contains(err.Error(), "only root may run a program as another user") {
		t.Errorf("got %v", err)
	}
}

func TestCommandsThatCannotStart(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		checktest.Write(t, path, []byte(text))
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	plainFile := file("plain", "exit 0", 0o600)
	noLine := file("noline", "exit 0", 0o700)
	noShell := file("noshell", "#!/nosuch\n", 0o700)
	path := strings.TrimPrefix(cleanEnv[0], "PATH=")
	tests := []struct {
		name string
		c    Command
		want string
	}{
		{"no arguments", Command{}, "exec: no program: give at least its name"},
		{"an empty name", Command{Args: []string{"", "a"}}, "exec: no program: give at least its name"},
		{"a path that does not exist", Command{Args: []string{"/nosuch"}},
			"exec /nosuch: no such file or directory: install it, or correct the path"},
		{"a name that is not in PATH", Command{Args: []string{"nosuch-program"}},
			"exec nosuch-program: file does not exist in " + path + ": install it, or give its absolute path"},
		{"a relative path", Command{Args: []string{"./check"}},
			"exec ./check: relative path; give an absolute path, or a name in PATH"},
		{"a file that is not executable", Command{Args: []string{plainFile}},
			"exec " + plainFile + ": permission denied: make it executable (chmod +x) for the user it runs as"},
		{"a directory", Command{Args: []string{dir}},
			"exec " + dir + ": permission denied: make it executable (chmod +x) for the user it runs as"},
		{"a script without a #! line", Command{Args: []string{noLine}},
			"exec " + noLine + ": exec format error: a script needs a first line such as #!/bin/sh"},
		{"an interpreter that does not exist", Command{Args: []string{noShell}},
			"exec " + noShell + ": no such file or directory: its interpreter (the #! line) or its directory does not exist"},
		{"a missing working directory", Command{Args: []string{"true"}, Dir: "/nosuch"},
			"exec /usr/bin/true: no such file or directory: its interpreter (the #! line) or its directory does not exist"},
		{"a relative working directory", Command{Args: []string{"true"}, Dir: "x"},
			"exec true: directory x: relative path; give an absolute path"},
		{"a zero byte", Command{Args: []string{"true", "a\x00b"}}, `exec true: an argument, a variable or the directory contains a zero byte`},
		{"an environment without =", Command{Args: []string{"true"}, Env: []string{"A"}},
			`exec true: item 1 of the environment: want NAME=value`},
		{"a limit below zero", Command{Args: []string{"true"}, OutputLimit: -1},
			"exec true: output limit -1: want bytes, or 0 for 65536"},
		{"a directory that is not allowed", Command{Args: []string{"/usr/bin/true"}, Folders: []string{"/usr/lib", "/usr/binx"}},
			"exec /usr/bin/true: programs are allowed in /usr/lib or /usr/binx only; put it there, or start luavs with --allow-exec for its directory"},
		{"a path that leaves an allowed directory", Command{Args: []string{"/usr/lib/../bin/true"}, Folders: []string{"/usr/lib"}},
			"exec /usr/bin/true: programs are allowed in /usr/lib only; put it there, or start luavs with --allow-exec for its directory"},
		{"a program that Vet rejects", Command{Args: []string{"true"}, Vet: func(path string) error { return errors.New("no " + path) }},
			"exec /usr/bin/true: no /usr/bin/true"},
		{"an unknown user", Command{Args: []string{"true"}, User: "nosuch"},
			"exec as user nosuch: " + user.UnknownUserError("nosuch").Error()},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			checktest.LeavesNothing(t, func() {
				if _, err := runCommand(t, tt.c, checktest.Long); err == nil || err.Error() != tt.want {
					t.Errorf("got  %v\nwant %s", err, tt.want)
				}
			})
		})
	}
}

// TestAnAllowedDirectoryCannotBeLeft has a link to a directory in the allowed one. For the kernel,
// what follows ".." is beside the target of the link.
func TestAnAllowedDirectoryCannotBeLeft(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"allowed/check": "allowed", "elsewhere/check": "elsewhere"} {
		path := filepath.Join(dir, name)
		if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		checktest.Write(t, path, []byte("#!/bin/sh\necho "+text+"\n"))
		if err := os.Chmod(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Mkdir(dir+"/elsewhere/below", 0o700), os.Symlink("../elsewhere/below", dir+"/allowed/link"), os.Symlink("../elsewhere/check", dir+"/allowed/linked")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"check": "allowed\n", "../allowed/check": "allowed\n", "linked": "elsewhere\n", // a link that the operator has put there
		"link/../check": dir + "/elsewhere/check: programs are allowed in " + dir + "/allowed only", "../elsewhere/check": "programs are allowed in",
	} {
		out, err := runCommand(t, Command{Args: []string{dir + "/allowed/" + name}, Folders: []string{dir + "/allowed"}}, checktest.Long)
		if got := string(out.Stdout) + errorText(err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestStoppedCommand(t *testing.T) {
	_, err := runCommand(t, Command{Args: []string{"sleep", "1000"}}, checktest.Short)
	if err == nil || err.Error() != "exec sleep: stopped: time is up" {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Command{Args: []string{"sleep", "1000"}}.Run(ctx)
	if !errors.Is(err, ErrStopped) || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestManyCommandsAtOnce(t *testing.T) {
	c := script(t, `echo $((7 * 6)); sleep 1000 &`)
	results := make(chan string)
	checktest.LeavesNothing(t, func() {
		for range 20 {
			go func() {
				out, err := runCommand(t, c, checktest.Long)
				results <- string(out.Stdout) + errorText(err)
			}()
		}
		var got []string
		for range 20 {
			got = append(got, <-results)
		}
		if !slices.Equal(got, slices.Repeat([]string{"42\n"}, 20)) {
			t.Errorf("got %q", got)
		}
	})
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
