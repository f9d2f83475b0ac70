package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/engine"
	"luavs/engine/internal/commands"
	"luavs/engine/status"
)

func TestAnEmptyOwnerIsNotAMissingOne(t *testing.T) {
	for body, want := range map[string]engine.Order{
		`{"do": "resume"}`:                    {Do: engine.DoResume},
		`{"do": "resume", "owner": ""}`:       {Do: engine.DoResume, OwnOnly: true},
		`{"do": "resume", "owner": "deploy"}`: {Do: engine.DoResume, Owner: "deploy", OwnOnly: true},
	} {
		var got engine.Order
		s := &Server{Order: func(_ context.Context, o engine.Order) ([]engine.Ordered, error) {
			got = o
			return nil, nil
		}}
		postHandler("order", s.order)(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, orderPath, strings.NewReader(body)))
		got.By = ""
		if got != want {
			t.Errorf("%s: got %+v, want %+v", body, got, want)
		}
	}
}

func TestAClientRecognisesARefusalDueToAnotherRoll(t *testing.T) {
	refusal := fmt.Errorf("%w is running", commands.ErrAnotherRoll)
	client := serve(t, &Server{Order: func(context.Context, engine.Order) ([]engine.Ordered, error) { return nil, refusal }})

	_, err := client.Order(t.Context(), engine.Order{Do: string(commands.DoAcquire)})

	if !errors.Is(err, commands.ErrAnotherRoll) || err.Error() != refusal.Error() {
		t.Errorf("got %#v, want the daemon's refusal with its type", err)
	}
}

func TestTheReplyToAnUnsavedYieldHasAWarning(t *testing.T) {
	const warning = "the disk is full"
	s := &Server{
		Order:   func(context.Context, engine.Order) ([]engine.Ordered, error) { return nil, nil },
		Unsaved: func() string { return warning },
	}

	reply, err := s.order(t.Context(), orderRequest{Order: engine.Order{Do: engine.DoYield}})

	if err != nil || reply.Warning != warning {
		t.Errorf("got %+v and the error %v, want the warning %q", reply, err, warning)
	}
}

// strictDaemon returns the client of a daemon that reports a version, and rejects the newer options of an order.
func strictDaemon(t *testing.T, version string) *Client {
	type oldOrder struct{ Do, Server string }
	routes := http.NewServeMux()
	routes.HandleFunc("/v1/status", func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, status.Status{Policies: []status.PolicyStatus{}, Version: version})
	})
	routes.Handle(orderPath, postHandler("order", func(_ context.Context, o oldOrder) (OrderReply, error) {
		return OrderReply{Servers: []engine.Ordered{{Server: o.Server}}}, nil
	}))
	return clientOf(t, routes)
}

// clientOf serves a handler on a new admin socket, and returns a client for it.
func clientOf(t *testing.T, handler http.Handler) *Client {
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := Listen(socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	t.Cleanup(func() { server.Close() })
	go server.Serve(listener)
	return NewClient(socket)
}

func TestAnOptionThatAnOlderDaemonLacksIsDroppedWithAWarning(t *testing.T) {
	for _, version := range []string{"", "0.3.0"} {
		client := strictDaemon(t, version)
		for want, o := range map[string]engine.Order{
			"grace period of 5m": {Do: engine.DoDrain, Server: "a", Grace: "5m"},
			"repeat a resume":    {Do: engine.DoResume, Server: "a", Repeat: true},
		} {
			changed, err := client.Order(t.Context(), o)

			if err != nil {
				t.Fatalf("version %q: %v", version, err)
			}
			if got := changed[0].Warning; !strings.Contains(got, want) {
				t.Errorf("version %q: got the warning %q, want %q in it", version, got, want)
			}
		}
	}
}

func TestNoOptionIsDroppedForACurrentDaemon(t *testing.T) {
	for _, version := range []string{"0.4.0", "0.9.0", "0.10.0-dev", "0.10.0", "1.0.0"} {
		_, err := strictDaemon(t, version).Order(t.Context(), engine.Order{Do: engine.DoDrain, Server: "a", Grace: "5m"})

		if err == nil {
			t.Errorf("version %s: got no error, want the daemon's refusal", version)
		}
	}
}

func TestOnlyAnOlderDaemonIsBlamedForRefusingSeveralVirtualServers(t *testing.T) {
	for version, wantsAdvice := range map[string]bool{"0.17.0": true, "0.18.0-dev": false, "1.0.0": false, "0.0.0-test": false} {
		o := engine.Order{Do: engine.DoReopen, Services: &[]string{"http", "https"}, Repeat: true}

		_, err := strictDaemon(t, version).Order(t.Context(), o)

		hasAdvice := err != nil && strings.Contains(err.Error(), "only one virtual server")
		if err == nil || hasAdvice != wantsAdvice {
			t.Errorf("version %s: got the error %v, want the advice to name one virtual server: %t", version, err, wantsAdvice)
		}
	}
}

func TestOnlyABadRequestMakesTheClientAskForTheVersion(t *testing.T) {
	for _, code := range []int{http.StatusConflict, http.StatusForbidden, http.StatusServiceUnavailable} {
		var requests atomic.Int32
		client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			http.Error(w, "refused", code)
		}))

		_, err := client.Order(t.Context(), engine.Order{Do: engine.DoDrain, Server: "a", Grace: "5m"})

		if err == nil {
			t.Errorf("status %d: got no error, want the daemon's refusal", code)
		}
		if got := requests.Load(); got != 1 {
			t.Errorf("status %d: got %d requests, want only the order", code, got)
		}
	}
}
