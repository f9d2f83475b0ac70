package checks_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestClosingAPolicyClosesTheConnectionsThatItsChecksReuse(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" { check = check.http { reuse = true }, real_server "192.168.0.1:80" }`
	const requests = 3
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	// The buffer is large enough that the server never waits for the test.
	states := make(chan http.ConnState, 100)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "ready")
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) { states <- state }
	server.Start()
	defer server.Close()

	policy := policytest.Load(t, "policy.lua", src, policy.Options{})
	check := policy.Config().Services[0].Servers[0].Checks[0]
	for range requests {
		result := runCheck(t, check, server.Listener.Addr().String())
		if got := describeResult(result); got != "pass" {
			t.Fatalf("got the result %q, want a pass", got)
		}
	}

	if err := policy.Close(ctx); err != nil {
		t.Fatal(err)
	}

	count := map[http.ConnState]int{}
	for count[http.StateClosed] == 0 {
		select {
		case state := <-states:
			count[state]++
		case <-ctx.Done():
			t.Fatalf("the server saw the states %v, want a closed connection", count)
		}
	}
	if got := count[http.StateNew]; got != 1 {
		t.Errorf("the server got %d connections, want 1", got)
	}
	if got := count[http.StateActive]; got != requests {
		t.Errorf("the server got %d requests, want %d", got, requests)
	}
}
