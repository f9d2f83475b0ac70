package examples

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/servertest"
)

// TestQuickstartDoesWhatItSays plays `make run` through, in a copy of the
// tree, so that the policy can be edited.
func TestQuickstartDoesWhatItSays(t *testing.T) {
	servertest.Installed(t, "curl", "make")
	tree := t.TempDir()
	copyTree := exec.Command("sh", "-ec", "tar -c --exclude=./.git --exclude=./.ci --exclude=./build . | tar -x -C "+tree)
	copyTree.Dir = ".."
	if out, err := copyTree.CombinedOutput(); err != nil {
		t.Fatalf("copy the tree: %v\n%s", err, out)
	}
	q := &quickstart{t: t, tree: tree}
	q.build()
	q.refusesATakenPort()
	q.start()
	q.until("web1 and web2 serve", func(serving string, _ []string) bool { return serving == "127.0.0.1:8081 127.0.0.1:8082" })

	q.sh("! examples/quickstart/run.sh >again 2>&1 && grep 'port 127.0.0.1:8080 is in use' again")
	q.untilLogged("Watch it live: http://127.0.0.1:")
	q.untilVisited()
	// The visitors take turns with these requests, so the shares are not exact.
	if got := q.ask(400); got["hello from web1"]+got["hello from web2"] != 400 || got["hello from web2"] < 260 || got["hello from web2"] > 340 {
		t.Errorf("400 requests got %v", got)
	}

	q.expectOutput("drain web2 --wait", `(?s)8082.*8092|8092.*8082`)
	if got := q.ask(8); got["hello from web1"] != 8 {
		t.Errorf("8 requests without web2 got %v", got)
	}
	q.expectOutput("resume web2", "web2")
	q.until("web2 is back", func(serving string, _ []string) bool { return serving == "127.0.0.1:8081 127.0.0.1:8082" })

	q.sh("kill $(cat build/quickstart/web1.pid)")
	q.wait("web1 has ended", func() bool {
		c, err := net.Dial("tcp", "127.0.0.1:8081")
		return err != nil || c.Close() != nil
	})
	if got := q.ask(8); got["hello from web2"] != 8 {
		t.Errorf("8 requests without web1 got %v", got)
	}
	q.until("web1 left", func(serving string, _ []string) bool { return serving == "127.0.0.1:8082" })
	q.expectOutput("status", `(?m)web1.* down .* connection refused`)
	q.expectOutput("why web1", "connection refused")
	// An ordinary user can examine less than root.
	q.expectOutput("doctor", `2 virtual servers: 0 problems, 0 hints, \d items? not examined`)
	q.sh("examples/quickstart/web.sh 1 >/dev/null 2>&1")
	q.until("web1 is back", func(serving string, _ []string) bool { return serving == "127.0.0.1:8081 127.0.0.1:8082" })

	// The policy is edited, first well, then with a brace forgotten.
	q.sh("sed -i 's/weight = 3/weight = 7/' examples/quickstart/policy.lua")
	q.untilLogged("proxy weight 7 (was proxy weight 3)")
	q.sh("sed -i 's/weight = 7 }/weight = 7/' examples/quickstart/policy.lua")
	q.until("the mistake shows", func(_ string, problems []string) bool {
		return len(problems) == 1 && strings.Contains(problems[0], "policy.lua:")
	})
	q.until("the old policy runs on", func(serving string, _ []string) bool { return serving == "127.0.0.1:8081 127.0.0.1:8082" })
}

// refusesATakenPort wants the demo to name a port that another program has, and how to find that program.
func (q *quickstart) refusesATakenPort() {
	other, err := net.Listen("tcp", "127.0.0.1:8092")
	if err != nil {
		q.t.Fatal(err)
	}
	defer other.Close()
	q.sh("! examples/quickstart/run.sh >out 2>&1 && grep 'port 127.0.0.1:8092 is in use' out && grep 'sport = 8092' out")
}

// quickstart is a running `make run`.
type quickstart struct {
	t    *testing.T
	tree string
	out  servertest.LogText
}

// makeCommand returns a make command with the build settings of the tests. Those of the Makefile would make a plain
// go test compile every package again.
func makeCommand(args ...string) *exec.Cmd {
	settings := []string{"GOFLAGS=" + os.Getenv("GOFLAGS"), "CGO_ENABLED=" + os.Getenv("CGO_ENABLED")}
	return exec.Command("make", append(settings, args...)...)
}

// build compiles the programs before any deadline starts. LuaVS is built in the original tree, because Go's cache
// depends on the directory of a package.
func (q *quickstart) build() {
	out, err := makeCommand("-C", "..", "build", "PROGRAM="+filepath.Join(q.tree, "build/luavs")).CombinedOutput()
	if err != nil {
		q.t.Fatalf("make build: %v\n%s", err, out)
	}
	q.sh("go build -o build/quickstart/ ./examples/quickstart/...")
}

func (q *quickstart) start() {
	cmd := makeCommand("--assume-old=build", "run")
	cmd.Dir = q.tree
	cmd.Stdout = io.MultiWriter(&q.out, q.t.Output())
	cmd.Stderr = cmd.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = 10 * time.Second // for servers that hold the output open
	if err := cmd.Start(); err != nil {
		q.t.Fatal(err)
	}
	q.t.Cleanup(func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // Ctrl-C
		cmd.Wait()
	})
}

// ask sends requests to the virtual server, and returns how often each answer came.
func (q *quickstart) ask(requests int) map[string]int {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	answers := map[string]int{}
	for range requests {
		res, err := client.Get("http://127.0.0.1:8080/")
		if err != nil {
			answers[err.Error()]++
			continue
		}
		text, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err != nil {
			text = []byte(err.Error())
		}
		answers[strings.TrimSpace(string(text))]++
	}
	return answers
}

func (q *quickstart) sh(script string) {
	q.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = q.tree
	if err := cmd.Run(); err != nil {
		q.t.Fatalf("%s: %v", script, err)
	}
}

// expectOutput runs a command of luavs against the demo as its text suggests, and wants its output to match a pattern.
func (q *quickstart) expectOutput(command, pattern string) {
	q.t.Helper()
	export := regexp.MustCompile(`export LUAVS_LISTEN=\S+`).FindString(q.out.String())
	cmd := exec.Command("sh", "-c", export+"; build/luavs "+command)
	cmd.Dir = q.tree
	out, err := cmd.CombinedOutput()
	if !regexp.MustCompile(pattern).Match(out) {
		q.t.Errorf("luavs %s does not print %q (%v):\n%s", command, pattern, err, out)
	}
}

// until waits until the daemon's status is so: who serves, and the problems.
func (q *quickstart) until(what string, so func(serving string, problems []string) bool) {
	q.t.Helper()
	client := api.NewClient(filepath.Join(q.tree, "build/quickstart/luavs.sock"))
	q.wait(what, func() bool {
		status, err := client.Status(context.Background())
		if err != nil || len(status.Policies) == 0 {
			return false
		}
		var serving []string
		for _, m := range status.Policies[0].Services[0].Members {
			serving = append(serving, m.Addr)
		}
		return so(strings.Join(serving, " "), status.Problems)
	})
}

// untilVisited waits until both virtual servers have open connections, which only the visitors hold.
func (q *quickstart) untilVisited() {
	q.t.Helper()
	client := api.NewClient(filepath.Join(q.tree, "build/quickstart/luavs.sock"))
	q.wait("visitors come", func() bool {
		view, err := client.View(q.t.Context(), summary.Query{Limit: 2})
		return err == nil && len(view.Rows) == 2 && view.Rows[0].Connections > 0 && view.Rows[1].Connections > 0
	})
}

func (q *quickstart) untilLogged(text string) {
	q.t.Helper()
	q.wait(text, func() bool { return strings.Contains(q.out.String(), text) })
}

func (q *quickstart) wait(what string, so func() bool) {
	q.t.Helper()
	servertest.Await(q.t, func() error { return servertest.Want(so(), "not so: %s\n%s", what, q.out.String()) })
}
