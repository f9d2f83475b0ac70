//go:build kernel

package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
)

// TestKernelTutorialWorks follows docs/tutorial.md with the programs of a fresh Debian: it saves the policy,
// pastes the scripts and runs the commands. It repeats a command until its output is the one on the page.
func TestKernelTutorialWorks(t *testing.T) {
	// The nightly job must run only when the page runs it, or it could drain web1 again after the resume.
	page := recipe(doctest.Page(t, "tutorial.md")).with(t, "0 3 * * *", distantCron())

	r := startTutorial(t)
	steps := regexp.MustCompile("(?ms)^<!-- test: stop-daemon -->$|^```([a-z]+)\n(.*?)^```$")
	for _, step := range steps.FindAllStringSubmatch(string(page), -1) {
		switch kind, text := step[1], step[2]; kind {
		case "":
			r.pressCtrlC()
		case "lua":
			r.paste("cat >site.lua <<'END'\n" + text + "END")
		case "sh":
			r.paste(text)
		case "console":
			for _, typed := range strings.Split("\n"+text, "\n$ ")[1:] {
				command, output, _ := strings.Cut(typed, "\n")
				r.enter(command, strings.TrimSpace(output))
			}
		}
	}
}

// tutorialMachine makes a mount namespace where the tutorial changes no file of this machine.
const tutorialMachine = `mount -t tmpfs tmpfs /mnt
mkdir /mnt/etc /mnt/work
mount -t overlay -o lowerdir=/etc,upperdir=/mnt/etc,workdir=/mnt/work overlay /etc
mkdir -p /run/luavs
for at in /run/luavs /var/lib /root; do mount -t tmpfs tmpfs $at; done
chmod 700 /root
echo ready
exec sleep infinity`

// expireNodestConn is the sysctl that the installation sets where systemd runs, which it does not here.
const expireNodestConn = "/proc/sys/net/ipv4/vs/expire_nodest_conn"

// tutorialTools stand for what has tests of its own: make install (TestExtendedInstallAndUninstall)
// and the unit (TestExtendedUnitOnAKernelWithSystemd). $TOOLS is their directory.
var tutorialTools = map[string]string{
	"apt-get": ":",
	"make":    `ln -s "$SELF" "$TOOLS/luavs" && echo 1 >` + expireNodestConn + ` && exec "$CLONE/cmd/luavs/packaging/postinst" configure`,
	"systemctl": `case $1 in
enable) luavs run /etc/luavs >/dev/null 2>&1 & echo $! >/run/luavs/pid ;;
disable) kill "$(cat /run/luavs/pid)" ;;
esac`,
}

// tutorial is a shell session of one who follows the page.
type tutorial struct {
	t       *testing.T
	dir     string    // where the first terminal is
	env     []string  // of both terminals
	machine *exec.Cmd // holds the mount namespace
	daemon  *exec.Cmd // in the second terminal
}

func startTutorial(t *testing.T) *tutorial {
	t.Helper()
	clone, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	tools := t.TempDir()
	for name, script := range tutorialTools {
		if err := os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	r := &tutorial{t: t, dir: "/", env: []string{
		"HOME=/root", "PATH=" + tools + ":" + hosttest.FreshDebian(t), "TOOLS=" + tools, "SELF=" + self, "CLONE=" + clone,
		"LUAVS_TEST_USER=luavs",
	}}
	before, err := os.ReadFile(expireNodestConn)
	if err != nil {
		t.Fatal(err)
	}
	r.machine = exec.Command("unshare", "-m", "sh", "-ec", tutorialMachine)
	ready, err := r.machine.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := r.machine.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.pressCtrlC()
		r.machine.Process.Kill()
		r.machine.Wait()
		os.WriteFile(expireNodestConn, before, 0o644)
	})
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		t.Fatalf("a mount namespace: %v", err)
	}
	return r
}

func (r *tutorial) shell(script string) *exec.Cmd {
	cmd := exec.Command("nsenter", "-m", "-t", strconv.Itoa(r.machine.Process.Pid), "/bin/sh", "-c", `cd "$0" && `+script, r.dir)
	cmd.Env = r.env
	return cmd
}

// paste runs a script that must succeed. The next command runs in the directory where it ends.
func (r *tutorial) paste(script string) {
	r.t.Helper()
	out, err := r.shell("set -e\n" + script + "\npwd").CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s\n%v: %s", script, err, out)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	r.dir = lines[len(lines)-1]
}

// harmlessError matches the mistake in the policy that is part of the page, and the complaint of kill about a
// child of a web server that has answered a health check and ended since it was listed.
var harmlessError = regexp.MustCompile(`site\.lua:|kill: .*No such process`)

// warningLine matches the part of the standard error that the page has to show.
var warningLine = regexp.MustCompile(`(?m)^warning: .*\n`)

// enter runs a command. If the page shows its output, it repeats the command until it prints that.
func (r *tutorial) enter(command, output string) {
	r.t.Helper()
	if strings.HasPrefix(command, "luavs run ") {
		r.daemon = r.shell("exec " + command)
		r.daemon.Stdout, r.daemon.Stderr = r.t.Output(), r.t.Output()
		if err := r.daemon.Start(); err != nil {
			r.t.Fatal(err)
		}
		return
	}
	var printed, errors bytes.Buffer
	defer func() {
		if r.t.Failed() {
			r.t.Logf("%s printed:\n%s%s", command, printed.Bytes(), errors.Bytes())
		}
	}()
	eventually(r.t, command+" prints "+output, func() bool {
		printed.Reset()
		errors.Reset()
		cmd := r.shell(command)
		cmd.Stdout, cmd.Stderr = &printed, &errors
		err := cmd.Run()
		if output == "" {
			return err == nil || harmlessError.Match(errors.Bytes())
		}
		warnings := strings.Join(warningLine.FindAllString(errors.String(), -1), "")
		return strings.TrimSpace(warnings+printed.String()) == output
	})
}

func (r *tutorial) pressCtrlC() {
	if r.daemon != nil {
		r.daemon.Process.Signal(os.Interrupt)
		r.daemon.Wait()
		r.daemon = nil
	}
}
