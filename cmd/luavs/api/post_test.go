package api

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

func TestCommand(t *testing.T) {
	want := request.Command{Do: "drain", Server: "192.168.0.1:80", Service: "web", Why: "disks", Deadline: "5m"}.From("")
	results := []request.Result{{Service: "tcp 10.0.0.1:80", Server: "192.168.0.1:80", State: model.StateDraining, Active: 7, Until: time.Unix(1000, 0).UTC()}}
	var got request.Submission
	c := serve(t, &Server{Command: func(_ context.Context, cmd request.Submission) ([]request.Result, error) {
		got = cmd
		return results, nil
	}})
	servers, err := c.Command(t.Context(), want.Command)
	if err != nil {
		t.Fatal(err)
	}
	if me, err := user.Current(); err == nil {
		want.By = me.Username
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("request (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(results, servers); diff != "" {
		t.Errorf("reply (-want +got):\n%s", diff)
	}
}

func TestReport(t *testing.T) {
	want := request.Report{Server: "192.168.0.1:80", Service: "web", Check: "disk", Outcome: "pass", Weight: "50%", Text: "all well"}
	names := []string{"tcp 10.0.0.1:80 192.168.0.1:80 disk"}
	var got request.Report
	c := serve(t, &Server{Report: func(_ context.Context, r request.Report) ([]string, error) {
		got = r
		return names, nil
	}})
	reached, err := c.Report(t.Context(), want)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("request (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(names, reached); diff != "" {
		t.Errorf("reply (-want +got):\n%s", diff)
	}
}

// failing returns a server whose handlers of commands and reports fail with err.
func failing(err error) *Server {
	return &Server{
		Command: func(context.Context, request.Submission) ([]request.Result, error) { return nil, err },
		Report:  func(context.Context, request.Report) ([]string, error) { return nil, err },
	}
}

func TestErrorsOfCommandsAndReports(t *testing.T) {
	for want, reason := range map[string]error{"no server": errors.New("no server"), request.ErrStopped.Error() + " (503": request.ErrStopped} {
		c := serve(t, failing(reason))
		if _, err := c.Command(t.Context(), request.Command{}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("command: got %v, want %s", err, want)
		}
		if _, err := c.Report(t.Context(), request.Report{}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("report: got %v, want %s", err, want)
		}
	}
}

func TestInvalidBodies(t *testing.T) {
	c := serve(t, failing(errors.New("was called")))
	for _, path := range []string{"order", "report"} {
		for _, body := range []string{"", "{", `{"servre": "a"}`, `[]`, `{"service": "` + strings.Repeat("x", 64<<10) + `"}`} {
			res, err := dialing(c.path).Post("http://luavs/v1/"+path, "application/json", strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(res.Body)
			res.Body.Close()
			if res.StatusCode != http.StatusBadRequest || !strings.HasPrefix(string(text), path+": ") {
				t.Errorf("%s: %.20q: got %s, %s", path, body, res.Status, text)
			}
		}
	}
}

func TestAConnectionThatClosesIsExplained(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go http.Serve(listener, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	}))
	_, err = NewClient(path).RunJob(t.Context(), request.Job{Name: "nightly"})
	if err == nil || !strings.Contains(err.Error(), "closed the connection without a result") {
		t.Errorf("got %v, want an explanation", err)
	}
}

func TestARequestThatTheDaemonsStopCutsShortIsNoBadRequest(t *testing.T) {
	daemon, stop := context.WithCancelCause(t.Context())
	handler := postHandler("job", func(ctx context.Context, _ struct{}) (struct{}, error) {
		stop(errors.New("terminated signal received"))
		return struct{}{}, context.Cause(ctx)
	})
	response := httptest.NewRecorder()

	handler(response, httptest.NewRequestWithContext(daemon, http.MethodPost, "/", strings.NewReader("{}")))

	if response.Code != http.StatusServiceUnavailable {
		t.Errorf("got the status %d, want 503", response.Code)
	}
}
