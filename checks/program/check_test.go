package program

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
)

func newExec(t testing.TB, c Command) *Exec {
	t.Helper()
	e, err := NewExec(c, KeepalivedConvention, NoWeight)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

var server = netip.MustParseAddrPort("192.0.2.1:80")

func TestExec(t *testing.T) {
	tests := []struct {
		name string
		text string
		want check.Result
	}{
		{"exit code 0", "echo fine", checktest.Passing("exit code 0: fine")},
		{"another exit code", "exit 1", checktest.Fail(check.Exit, "exit code 1")},
		{"the first line of the output is the reason", "echo; echo disk full; echo more; exit 2",
			checktest.Fail(check.Exit, "exit code 2: disk full")},
		{"the errors are the reason if there is no output", "echo no disk >&2; exit 2",
			checktest.Fail(check.Exit, "exit code 2: no disk")},
		{"control characters are replaced", `printf '\033[2Jx\n'; exit 1`, checktest.Fail(check.Exit, "exit code 1: .[2Jx")},
		{"a long reason", "head -c 9999 /dev/zero | tr '\\0' x; exit 1",
			checktest.Fail(check.Exit, "exit code 1: "+strings.Repeat("x", 184)+"...")},
		{"a missing program in a script", "nosuch", checktest.Fail(check.Exit, "exit code 127: script: 1: nosuch: not found")},
		{"killed", "echo bye; kill -SEGV $$", checktest.Fail(check.Signal, "killed by SIGSEGV: bye")},
		{"killed by its own SIGTERM", "kill $$", checktest.Fail(check.Signal, "killed by SIGTERM")},
		{"too slow", "sleep 1000", checktest.Fail(check.Timeout, "no answer within 400ms (program stopped)")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			e := newExec(t, Command{Args: []string{"/bin/sh", "-c", tt.text, "script"}})
			checktest.LeavesNothing(t, func() { checktest.Expect(t, checktest.AskFor(t, e, server, tt.want), tt.want) })
		})
	}
}

func TestExecTooSlow(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"the output is in the reason", `echo waiting for the lock; : >"$0"; exec sleep 1000`,
			"no answer in time (program stopped: waiting for the lock)"},
		{"exit code 0 after SIGTERM", `trap "exit 0" TERM; : >"$0"; sleep 1000 & wait`,
			"no answer in time (program stopped)"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "ready")
			e := newExec(t, Command{Args: []string{"/bin/sh", "-c", tt.text, path}})
			checktest.Expect(t, e.Check(untilFileExists(t, path), check.Target{Addr: server}), checktest.Fail(check.Timeout, tt.want))
		})
	}
}

func TestExecGetsTheServerInItsEnvironment(t *testing.T) {
	tests := []struct{ addr, want string }{
		{"192.0.2.1:80", "192.0.2.1:80 192.0.2.1 80 tcp 10.0.0.1:80"},
		{"[2001:db8::1]:443", "[2001:db8::1]:443 2001:db8::1 443 tcp 10.0.0.1:80"},
	}
	for _, tt := range tests {
		c := Command{Args: []string{"sh", "-c", `echo $LUAVS_ADDR $LUAVS_IP $LUAVS_PORT $LUAVS_SERVICE; exit 1`}}
		checktest.Expect(t, checktest.Ask(t, newExec(t, c), netip.MustParseAddrPort(tt.addr), checktest.Long), checktest.Fail(check.Exit, "exit code 1: "+tt.want))
	}
}

func TestExecThatCannotStart(t *testing.T) {
	checktest.Expect(t, checktest.Ask(t, newExec(t, Command{Args: []string{"/nosuch"}}), server, checktest.Long),
		checktest.Unknown("exec /nosuch: no such file or directory: install it, or correct the path"))
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("shutdown"))
	e := newExec(t, Command{Args: []string{"sleep", "1000"}})
	checktest.Expect(t, e.Check(ctx, check.Target{Addr: server}), checktest.Unknown("canceled: shutdown"))
}

func TestExecMistakes(t *testing.T) {
	c, err := NewExec(Command{Args: []string{"/bin/true"}}, "nagios", "moon")
	for _, want := range []string{`convention "nagios": want ldirectord or haproxy`, `weight_from "moon": want exit or output`} {
		if c != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, %v; want %s", c, err, want)
		}
	}
}

func TestExecIdentity(t *testing.T) {
	tests := []struct {
		want string
		c    Command
	}{
		{`exec /usr/lib/check -w 5`, Command{Args: []string{"/usr/lib/check", "-w", "5"}}},
		{`exec /a "b c" "" "d=e"`, Command{Args: []string{"/a", "b c", "", "d=e"}}},
		{`exec /a dir=/tmp output_limit=9 user=nobody`,
			Command{Args: []string{"/a"}, Dir: "/tmp", OutputLimit: 9, User: "nobody"}},
		{`exec /a env=PASSWORD=sha256:8d6c2794cf3315472c02d47c stdin=sha256:2bb80d537b1da3e38bd30361`,
			Command{Args: []string{"/a"}, Env: []string{"PASSWORD=x"}, Stdin: []byte("secret")}},
	}
	for _, tt := range tests {
		if got, want := newExec(t, tt.c).String(), secret.Identity(tt.want); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// TestExecIdentitiesAreUnambiguous has arguments that look like other arguments or
// fields. Checks with the same identity count as one check.
func TestExecIdentitiesAreUnambiguous(t *testing.T) {
	exec := func(args ...string) string { return (&Exec{command: Command{Args: args}}).String() }
	seen := map[string][]string{}
	for _, args := range [][]string{
		{"/a", "b", "c"}, {"/a", "b c"}, {"/a", `"b c"`}, {"/a", "b", "", "c"}, {"/a", `b" "c`},
		{"/a", "dir=/x"}, {"/a", "b\nc"}, {"/a", "b\xff"}, {"/a", "b\ufffd"},
	} {
		text := exec(args...)
		if other, ok := seen[text]; ok {
			t.Errorf("%q and %q are both %s", args, other, text)
		}
		seen[text] = args
	}
}
