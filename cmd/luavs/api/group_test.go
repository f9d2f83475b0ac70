package api

import (
	"context"
	"errors"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"testing"

	"luavs/engine/control/request"
	"luavs/engine/status"
	"luavs/internal/metrics"
)

func TestAGroupMaySendOnlyTheRequestsOfItsPart(t *testing.T) {
	group, err := user.LookupGroupId(strconv.Itoa(os.Getgid()))
	if err != nil {
		t.Fatal(err)
	}
	admin := filepath.Join(t.TempDir(), "luavs.sock")
	s := &Server{
		Status:  func(context.Context) (status.Status, error) { return status.Status{}, nil },
		Metrics: func(context.Context) ([]metrics.Family, error) { return nil, nil },
		Reload:  func(context.Context) error { return nil },
		Report:  func(context.Context, request.Report) ([]string, error) { return nil, nil },
		Command: func(context.Context, request.Submission) ([]request.Result, error) { return nil, nil },
	}
	for part, allowed := range map[Part][]string{StatusPart: {"/v1/status", "/metrics"}, ReportPart: {"/v1/report"}} {
		l, err := ListenGroup(admin, part, group.Name)
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- s.ServeGroup(ctx, l, part) }()
		got := map[string]bool{}
		for _, path := range []string{"/v1/status", "/metrics", "/v1/report", "/v1/reload", "/v1/order", "/v1/jobs/run", "/debug/pprof/heap", "/v1/status/../order", "//v1/order"} {
			for _, method := range []string{http.MethodGet, http.MethodPost} {
				r, err := http.NewRequest(method, "http://luavs"+path, http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				res, err := dialing(part.socket(admin)).Do(r)
				if err != nil {
					t.Fatal(err)
				}
				res.Body.Close()
				got[path] = got[path] || res.StatusCode != http.StatusForbidden
			}
		}
		for _, path := range allowed {
			if !got[path] {
				t.Errorf("%s: %s is refused", part, path)
			}
			delete(got, path)
		}
		for path, passed := range got {
			if passed {
				t.Errorf("%s: %s is not refused", part, path)
			}
		}
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
}

func TestAGroupThatDoesNotExist(t *testing.T) {
	_, err := ListenGroup(filepath.Join(t.TempDir(), "luavs.sock"), ReportPart, "nosuchgroup")
	if want := "report socket: group: unknown group nosuchgroup; create it with groupadd, or choose another with --report-group"; err == nil || err.Error() != want {
		t.Errorf("got %v", err)
	}
}
