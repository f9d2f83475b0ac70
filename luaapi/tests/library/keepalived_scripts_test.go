package library_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A lineWriter sends each line of a log to a channel, so that a test can wait for it.
type lineWriter chan string

func (w lineWriter) Write(line []byte) (int, error) {
	w <- string(line)
	return len(line), nil
}

func TestExecStartReportsAProgramThatFailsOrIsMissing(t *testing.T) {
	tests := map[string]string{
		`exec.start { "false", wait = "1m" }`: "false: exit code 1",
		`exec.start { "/no/such/program" }`:   "exec /no/such/program: no such file or directory",
	}
	for call, want := range tests {
		t.Run(call, func(t *testing.T) {
			script := fmt.Sprintf(`
local ok, err = %s
assert(not ok, "the call succeeded")
assert(err:find(%q, 1, true), err)`, call, want)

			options := policy.Options{Allow: luatest.Everything, Log: policytest.DiscardLog}
			err := policy.Exec(t.Context(), "script.lua", []byte(script), options)

			if err != nil {
				t.Errorf("got %v, want the call to return an error with %q", err, want)
			}
		})
	}
}

// The notify scripts of keepalived are run with exec.start, and must be able to finish after their policy has ended.
func TestAProgramFromExecStartOutlivesItsCaller(t *testing.T) {
	fifo := filepath.Join(t.TempDir(), "fifo")
	err := syscall.Mkfifo(fifo, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	// The program waits to read its exit code from the FIFO. It then writes output, which must not end it by SIGPIPE.
	script := fmt.Sprintf(`
local command = 'read -r code <"$0"; echo unread; exit $code'
assert(exec.start { "sh", "-c", command, %q, wait = "1ms" })`, fifo)
	logged := make(lineWriter, 1)
	options := policy.Options{Allow: luatest.Everything, Log: slog.New(slog.NewTextHandler(logged, nil))}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err = policy.Exec(ctx, "script.lua", []byte(script), options)
	if err != nil {
		t.Fatal(err)
	}

	cancel()
	// The write has its own goroutine, because it would block for ever if the program had been killed.
	go os.WriteFile(fifo, []byte("7\n"), 0o600)

	line := policytest.AwaitValue(t, "the log line about the program's exit", logged)
	policytest.ExpectContains(t, "log", line, "program failed")
	policytest.ExpectContains(t, "log", line, "sh: exit code 7")
}

func TestInvalidKeepalivedScriptsAreRejected(t *testing.T) {
	tests := map[string]string{
		`instance "db" { notify = "/bin/true" }`: `there is no vrrp "db" above this line`,
		`group "all" { notify = "/bin/true" }`:   "want the names of its vrrp first",
		`daemon { startup_scrip = "/bin/true" }`: `did you mean "startup_script"?`,
		`daemon { startup_script = 7 }`:          "startup_script: want a program",
		`daemon { startup_script = "true" }`:     "start luavs with --allow-exec",
	}
	for call, want := range tests {
		policytest.ExpectLoadError(t, `require("keepalived.scripts").`+call, policy.Options{}, want)
	}
}

func TestTheMembersOfAGroupContinueAfterANil(t *testing.T) {
	const src = `require("keepalived.scripts").group "site" { nil, "db" }`

	policytest.ExpectLoadError(t, src, policy.Options{}, `there is no vrrp "db" above this line`)
}

func TestOnlyTheLogGetsTheOutputOfAHookWithATimeout(t *testing.T) {
	const script = `require("keepalived.hooks").immediately("a", true, { "sh", "-xc", "false hunter2", timeout = "1m" }, {})`
	logged := make(lineWriter, 1)
	options := policy.Options{Allow: luatest.Everything, Log: slog.New(slog.NewTextHandler(logged, nil))}

	err := policy.Exec(t.Context(), "script.lua", []byte(script), options)

	if err == nil || !strings.HasSuffix(err.Error(), "sh: exit code 1") {
		t.Fatalf("got the error %v, want one that ends with the exit code", err)
	}
	policytest.ExpectContains(t, "log", <-logged, "false hunter2")
}
