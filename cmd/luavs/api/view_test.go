package api

import (
	"context"
	"iter"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/engine/status"
	"luavs/engine/status/summary"
)

func TestABriefStatusKeepsTheChecksOfAFailingServer(t *testing.T) {
	passed, failed := status.CheckStatus{Outcome: "pass"}, status.CheckStatus{Outcome: "fail"}
	s := status.ServiceStatus{Servers: []status.ServerStatus{
		{Checks: []status.CheckStatus{passed, passed}},
		{Checks: []status.CheckStatus{passed, failed}},
	}}

	dropUnremarkableChecks(&s)

	for i, want := range []int{0, 2} {
		if got := len(s.Servers[i].Checks); got != want {
			t.Errorf("server %d: got %d checks, want %d", i, got, want)
		}
	}
}

func TestAStatusWithoutServicesReadsNone(t *testing.T) {
	all := status.StreamOf(status.Status{Policies: []status.PolicyStatus{{Name: "web.lua"}}})
	all.Services = func(string, status.OutlineTest) iter.Seq2[status.ServiceStatus, error] {
		t.Error("the services were read")
		return func(func(status.ServiceStatus, error) bool) {}
	}
	s := &Server{Stream: func(context.Context) (status.Stream, error) { return all, nil }}
	response := httptest.NewRecorder()

	s.status(response, httptest.NewRequest(http.MethodGet, "/v1/status?"+queryText(summary.Query{NoServices: true}), nil))

	if got := response.Body.String(); !strings.Contains(got, "web.lua") {
		t.Errorf("the policy is missing in %s", got)
	}
}
