package compat

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

const scriptFiles = "scripts/*.txtar"

// Command lines and HTTP requests have the same effects, exit codes and statuses.
func TestScripts(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	group, err := user.LookupGroupId(me.Gid)
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(web.Close)
	template := checktest.CertificateFor("127.0.0.1", time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0))
	certificate := checktest.NewAuthority(t).Issue(t, t.TempDir(), "api", template, true)
	testscript.Run(t, testscript.Params{
		Files: recordedFiles(t, scriptFiles),
		Setup: func(env *testscript.Env) error {
			env.Setenv("PATH", filepath.Dir(luavs)+":"+os.Getenv("PATH"))
			env.Setenv("USER", me.Username)
			env.Setenv("GROUP", group.Name)
			env.Setenv("WEB", web.Listener.Addr().String())
			for _, name := range []string{"METRICS", "DASHBOARD", "API", "CLOSED"} {
				env.Setenv(name, servertest.Port(t).String())
			}
			env.Setenv("CERTIFICATE", certificate)
			// A command without --listen must not reach a daemon that runs on this machine.
			env.Setenv("LUAVS_API", "http://"+env.Getenv("CLOSED"))
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": scriptExits, "until": scriptUntil, "capture": scriptCapture, "http": scriptHTTP,
		},
	})
}

// scriptExits is "exits CODE PROGRAM ARG...".
func scriptExits(ts *testscript.TestScript, _ bool, args []string) {
	code := 0
	err := ts.Exec(args[1], args[2:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}

// scriptUntil is "until PATTERN". It waits for the status of the daemon at d.sock.
func scriptUntil(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(servertest.Poll(servertest.Patience, nil, prints(args[0], "status", "--listen", ts.MkAbs("d.sock"))))
}

// scriptCapture is "capture NAME PATTERN". It sets a variable to the pattern's first group in the last output.
func scriptCapture(ts *testscript.TestScript, _ bool, args []string) {
	match := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if match == nil {
		ts.Fatalf("no match for %s", args[1])
	}
	ts.Setenv(args[0], match[1])
}

// scriptHTTP is "http STATUS ADDR METHOD PATH [BODY]". It sends $KEY as the key of the dashboard or the API, and prints
// the reply.
func scriptHTTP(ts *testscript.TestScript, _ bool, args []string) {
	r := apiRequest{addr: args[1], method: args[2], path: args[3], body: strings.Join(args[4:], " "), key: ts.Getenv("KEY")}
	status, reply, err := r.send()
	ts.Check(err)
	fmt.Fprint(ts.Stdout(), reply)
	if strconv.Itoa(status) != args[0] {
		ts.Fatalf("status %d, want %s", status, args[0])
	}
}

// An apiRequest is sent without package api, whose client would follow a change of the server.
type apiRequest struct {
	addr                    string // IP and port, or the absolute path of a socket
	method, path, body, key string
}

// send returns the reply; of a stream of events, its first line.
func (r apiRequest) send() (status int, reply string, err error) {
	network := "tcp"
	if filepath.IsAbs(r.addr) {
		network = "unix"
	}
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return net.Dial(network, r.addr) },
	}}
	req, err := http.NewRequest(r.method, "http://localhost"+r.path, strings.NewReader(r.body))
	if err != nil {
		return 0, "", err
	}
	req.Header.Set("Content-Type", "application/json")
	if r.key != "" {
		req.Header.Set("Authorization", "Bearer "+r.key)
	}
	response, err := client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	if response.Header.Get("Content-Type") == "text/event-stream" {
		line, err := bufio.NewReader(response.Body).ReadString('\n')
		return response.StatusCode, line, err
	}
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), err
}
