//go:build !mutate

package notify_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/luaapi/bind/host"
)

// A receiver takes the place of the network. It gets the HTTP requests for every host, and records them. The zero
// receiver accepts all requests.
type receiver struct {
	mu sync.Mutex

	// statusFor returns the status of the response to a request. If it is nil, the status is 200.
	statusFor func(receivedRequest) int

	requests []receivedRequest
}

// A receivedRequest is an HTTP request that a receiver has got.
type receivedRequest struct {
	host, path string
	header     http.Header
	body       string
	at         time.Time

	// status is that of the response.
	status int
}

// A message is the body that notify.webhook posts by default.
type message struct {
	Kind, Subject, Text, Host, Policy string
	Key, Severity, Service, Server    string

	Alerts []struct{ Kind, Name, Key, Severity, Service, Server, Director, Summary string }
}

// mocks returns a simulated world in which all HTTP requests go to the receiver.
func (rc *receiver) mocks() *host.Mocks { return &host.Mocks{HTTP: rc} }

// RoundTrip implements [http.RoundTripper].
func (rc *receiver) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	received := receivedRequest{host: r.URL.Host, path: r.URL.Path, header: r.Header, body: string(body), at: time.Now()}

	rc.mu.Lock()
	defer rc.mu.Unlock()
	received.status = http.StatusOK
	if rc.statusFor != nil {
		received.status = rc.statusFor(received)
	}
	rc.requests = append(rc.requests, received)

	recorder := httptest.NewRecorder()
	recorder.WriteHeader(received.status)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

// respondWith sets the function that chooses the status of each response.
func (rc *receiver) respondWith(statusFor func(receivedRequest) int) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	rc.statusFor = statusFor
}

// acceptAll makes the receiver accept every request again.
func (rc *receiver) acceptAll() { rc.respondWith(nil) }

// failHost makes one host respond with the given status. The others accept every request.
func (rc *receiver) failHost(name string, status int) {
	rc.respondWith(func(r receivedRequest) int {
		if r.host == name {
			return status
		}
		return http.StatusOK
	})
}

// takeAccepted returns the requests that the receiver has accepted, and makes it forget all requests so far.
func (rc *receiver) takeAccepted() []receivedRequest {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	all := rc.requests
	rc.requests = nil
	return slices.DeleteFunc(all, func(r receivedRequest) bool { return r.status != http.StatusOK })
}

// decodeBody returns the JSON body of a request. It ends the test if the body has a field that T lacks.
func decodeBody[T any](t *testing.T, r receivedRequest) T {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(r.body))
	decoder.DisallowUnknownFields()

	var body T
	if err := decoder.Decode(&body); err != nil {
		t.Fatalf("cannot decode %s: %v", r.body, err)
	}
	return body
}

// takeBodies is like [receiver.takeAccepted], but returns the decoded bodies.
func takeBodies[T any](t *testing.T, rc *receiver) []T {
	t.Helper()
	var bodies []T
	for _, r := range rc.takeAccepted() {
		bodies = append(bodies, decodeBody[T](t, r))
	}
	return bodies
}

// takeOnlyBody is like takeBodies, but ends the test unless there is exactly one.
func takeOnlyBody[T any](t *testing.T, rc *receiver) T {
	t.Helper()
	bodies := takeBodies[T](t, rc)
	if len(bodies) != 1 {
		t.Fatalf("got the messages %+v, want one", bodies)
	}
	return bodies[0]
}

// takeAlerts is like takeBodies, but returns the kind and the name of each alert, such as "problem server-down".
func (rc *receiver) takeAlerts(t *testing.T) []string {
	t.Helper()
	var alerts []string
	for _, m := range takeBodies[message](t, rc) {
		for _, a := range m.Alerts {
			alerts = append(alerts, a.Kind+" "+a.Name)
		}
	}
	return alerts
}

// wantAlerts checks the result of takeAlerts.
func (rc *receiver) wantAlerts(t *testing.T, want ...string) {
	t.Helper()
	got := rc.takeAlerts(t)
	if !slices.Equal(got, want) {
		t.Errorf("got the alerts %q, want %q", got, want)
	}
}
