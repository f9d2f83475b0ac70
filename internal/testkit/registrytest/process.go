package registrytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

const maxLog = 4 << 10 // how much of its log a failure shows, in bytes

// An Object is a JSON object.
type Object = map[string]any

// A process is a real server that can be started more than once, with a client for its administrator.
type process struct {
	*servertest.Server
	t      testing.TB
	scheme string
	token  string // of the administrator; empty for none
	client *http.Client
	kill   func()
	ended  chan struct{}
}

func newProcess(t testing.TB, scheme, token string, transport *http.Transport) *process {
	transport.DisableKeepAlives = true // no connection outlives a restart
	p := &process{
		Server: servertest.New(t, servertest.Root), t: t, scheme: scheme, token: token, kill: func() {},
		client: &http.Client{Transport: transport, Timeout: servertest.Patience},
	}
	t.Cleanup(func() { p.kill() })
	return p
}

// run starts a command line in place of the running one.
func (p *process) run(line string) {
	p.kill()
	log, err := os.Create(p.Path("log"))
	if err != nil {
		p.t.Fatal(err)
	}
	defer log.Close()
	cmd := p.Command("etcd-server", line)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL // a test that times out runs no cleanup
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		cmd.Wait()
	}()
	p.ended = ended
	p.kill = func() {
		cmd.Process.Kill()
		<-ended
	}
}

// await repeats try until it succeeds. The test fails if the server exits or takes too long.
func (p *process) await(try func() error) {
	p.check(servertest.Poll(servertest.Patience, p.ended, try))
}

// check fails the test with an error and the end of the log.
func (p *process) check(err error) {
	if err != nil {
		log, _ := os.ReadFile(p.Path("log"))
		p.t.Fatalf("%v\n%s", err, log[max(0, len(log)-maxLog):])
	}
}

// must sends a request as the administrator, again and again while the server is unavailable.
func (p *process) must(method, path string, body Object) (reply []byte) {
	p.await(func() error {
		status, text, err := p.send(p.token, method, path, body)
		reply = text
		if status == http.StatusBadRequest || status == http.StatusUnprocessableEntity {
			p.t.Fatalf("%s %s: %s", method, path, text)
		}
		if err == nil && status >= http.StatusMultipleChoices {
			return fmt.Errorf("%s %s: status %d: %s", method, path, status, text)
		}
		return err
	})
	return reply
}

// awaitToken waits until a change of the clients' permission to read a path is in effect.
func (p *process) awaitToken(path string, accepted bool) {
	want := http.StatusForbidden
	if accepted {
		want = http.StatusOK
	}
	p.await(func() error {
		status, text, err := p.send(Token, http.MethodGet, path, nil)
		if err == nil && status != want {
			return fmt.Errorf("GET %s: status %d, want %d: %s", path, status, want, text)
		}
		return err
	})
}

func (p *process) send(token, method, path string, body Object) (status int, reply []byte, err error) {
	var text []byte
	if body != nil {
		text = encode(body)
	}
	request, err := http.NewRequest(method, fmt.Sprintf("%s://%v%s", p.scheme, p.Addr, path), bytes.NewReader(text))
	if err != nil {
		return 0, nil, err
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/apply-patch+yaml")
	}
	response, err := p.client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	reply, err = io.ReadAll(response.Body)
	return response.StatusCode, reply, err
}

func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}
