package stdlib_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/lua/vm"
)

func TestExec(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "a program that succeeds", Script: `local r = exec.run { "echo", "a b", "$HOME" } print(r.ok, r.code, r.signal, r.stdout, r.stderr, r.truncated, r.took > 0)`,
			Want: "true\t0\tnil\ta b $HOME\n\t\tfalse\ttrue"},
		{Name: "an exit code is a result", Script: `local r = exec.run { "sh", "-c", "echo out; echo err >&2; exit 3" } print(r.ok, r.code, r.stdout, r.stderr)`,
			Want: "false\t3\tout\n\terr\n"},
		{Name: "a signal is a result", Script: `local r = exec.run { "sh", "-c", "kill -TERM $$" } print(r.ok, r.code, r.signal)`,
			Want: "false\t-1\tSIGTERM"},
		{Name: "numbers", Script: `print(exec.run { "sh", "-c", "echo $0 $N", 8080, env = { N = 0.5 } }.stdout)`, Want: "8080 0.5\n"},
		{Name: "a number is written as by tostring", Script: `
			for _, n in ipairs { 0, -1, 1e5, 2^32, 1e13, 1e14 - 1, 1e14, 2^53, 0.1 + 0.2, 1/3, 1e-4, 1e-5, 1e300 } do
				assert(exec.quote(n) == exec.quote(tostring(n)), exec.quote(n))
			end
			print(exec.quote(80))`, Want: "'80'"},
		{Name: "stdin", Script: `print(exec.run { "cat", stdin = "hello" }.stdout)`, Want: "hello"},
		{Name: "no stdin", Script: `print(#exec.run { "cat" }.stdout)`, Want: "0"},
		{Name: "the environment is its own", Script: `print(exec.run { "env", env = { B = "2", A = "1 =" } }.stdout)`,
			Want: "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\nLANG=C\nA=1 =\nB=2\n"},
		{Name: "the folder", Script: `print(exec.run { "pwd" }.stdout, exec.run { "pwd", dir = "/usr" }.stdout)`, Want: "/\n\t/usr\n"},
		{Name: "too much output is cut and said", Script: `local r = exec.run { "head", "-c", "10000000", "/dev/zero" } print(r.ok, r.truncated, #r.stdout)`,
			Want: "true\ttrue\t1048576"},
		{Name: "a shell has the same limit", Script: `local r = exec.shell "head -c 1048576 /dev/zero >&2" print(r.truncated, #r.stderr)`, Want: "false\t1048576"},
		{Name: "the output that is kept", Script: `local r = exec.run { "echo", "abcdef", output_limit = 3 } print(r.stdout, r.truncated)`, Want: "abc\ttrue"},
		{Name: "a shell", Script: `local r = exec.shell("echo $A | tr a-z A-Z; exit 3", { env = { A = "x" } }) print(r.code, r.stdout)`, Want: "3\tX\n"},
		{Name: "quoted words", Script: `local word = "it's $HOME; *\n" print(exec.quote("a b", word), exec.shell("printf %s " .. exec.quote(word)).stdout == word, exec.quote())`,
			Want: "'a b' 'it'\\''s $HOME; *\n'\ttrue\t"},
		{Name: "a shell that is too slow", Script: `print(exec.shell("sleep 1000 & wait", { timeout = "50ms" }))`, Want: "nil\texec /bin/sh: killed, it ran longer than 50ms\ttimeout"},
		{Name: "no such program", Script: `print((select(2, exec.run { "no-such-program" }):match("^exec no%-such%-program: file does not exist")))`,
			Want: "exec no-such-program: file does not exist"},
		{Name: "a relative path", Script: `print((select(2, exec.run { "./x" })))`, Want: "exec ./x: relative path; give an absolute path, or a name in PATH"},
		{Name: "a program that cannot start is the director's fault", Script: `print(
			select(3, exec.run { "no-such-program" }), select(3, exec.run { "/dev/null" }),
			select(3, exec.shell("true", { dir = "/no/such/directory" })), select(3, exec.start { "no-such-program" }))`,
			Want: "local\tlocal\tlocal\tlocal"},
		{Name: "too slow", Script: `print(exec.run { "sleep", "1000", timeout = "50ms" })`, Want: "nil\texec sleep: killed, it ran longer than 50ms\ttimeout"},
		{Name: "an unknown field", Script: `print(exec.run { "true" }.exit)`, Err: `exec result has no field "exit"`},
	})
}

func TestExecWarnsOfWhatItDiscards(t *testing.T) {
	const (
		truncated = `level=WARN msg="output of a program was truncated; raise output_limit" policy=test.lua `
		killed    = `level=WARN msg="killed the processes that a program left running; use exec.start to keep them" policy=test.lua `
	)
	tests := []struct {
		name, script string
		want         []string
	}{
		{"nothing", `exec.shell("printf abc & wait", { output_limit = 3 })`, nil},
		{"a timeout, which the caller sees", `exec.shell("sleep 1000 & wait", { timeout = "50ms" })`, nil},
		{"output", `exec.run { "head", "-c", "1048577", "/dev/zero" }`, []string{truncated + "at=test.lua:1 program=head output_limit=1048576"}},
		{"processes", `exec.shell "nohup sleep 1000 &"`, []string{killed + "at=test.lua:1 program=/bin/sh"}},
		{"both, repeatedly and in two lines", `for _ = 1, 2 do exec.shell("echo abc; sleep 1000 &", { output_limit = 1 }) end
			exec.shell("echo abc >&2", { output_limit = 2 })`, []string{
			truncated + "at=test.lua:1 program=/bin/sh output_limit=1",
			killed + "at=test.lua:1 program=/bin/sh",
			truncated + "at=test.lua:2 program=/bin/sh output_limit=2",
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			b := luatest.New(t)
			b.Must(t, tt.script)
			if got, want := strings.TrimSpace(b.Logged.String()), strings.Join(tt.want, "\n"); got != want {
				t.Errorf("logged\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// A program of a cancelled task ends with it.
func TestExecOfACancelledTask(t *testing.T) {
	b := luatest.New(t)
	fifo := filepath.Join(t.TempDir(), "began")
	b.Set("began", fifo)
	b.Must(t, `assert(exec.run { "mkfifo", began }.ok)`)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		os.ReadFile(fifo) // returns once the program has written
		cancel()
	}()
	_, err := b.Run(t, ctx, `exec.run { "sh", "-c", "echo > " .. began .. "; exec sleep 1000", timeout = "1h" }`)
	if !errors.Is(err, vm.ErrCanceled) {
		t.Errorf("error %v, want ErrCanceled", err)
	}
}
