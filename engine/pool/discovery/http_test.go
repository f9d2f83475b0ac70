package discovery

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"luavs/checks/tlsclient"
	"luavs/internal/testkit/servertest"
)

func TestHTTP(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		options    HTTPOptions
		answer     http.HandlerFunc
	}{
		{name: "a list", want: "192.168.0.1:80*1", answer: replies(`["192.168.0.1:80"]`)},
		{name: "a status", want: "! status 503, want 200", answer: hasStatus(503)},
		{name: "not modified, without a last list", want: "! status 304, want 200", answer: hasStatus(304)},
		{name: "a redirect is not followed", want: "! status 302, want 200",
			answer: http.RedirectHandler("/more", http.StatusFound).ServeHTTP},
		{name: "HTML", want: "! answer: not valid JSON", answer: replies("<html>")},
		{name: "an invalid entry", want: "192.168.0.1:80*1", answer: replies(`["192.168.0.1:80", 1]`)},
		{name: "endless", want: "! answer: larger than 2097152 bytes", answer: replies(strings.Repeat(" ", 2*maxSize))},
		{name: "half an answer", want: "! answer: unexpected EOF",
			answer: func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Length", "100")
				fmt.Fprint(w, "[")
			}},
		{name: "a header and a token", want: "192.168.0.1:80*1",
			options: HTTPOptions{Headers: map[string]string{"X-Zone": "a"}, Bearer: "secret"},
			answer: func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("X-Zone") == "a" && r.Header.Get("Authorization") == "Bearer secret" {
					fmt.Fprint(w, `["192.168.0.1:80"]`)
				}
			}},
		{name: "a password", want: "192.168.0.1:80*1", options: HTTPOptions{User: "me", Password: "secret"},
			answer: func(w http.ResponseWriter, r *http.Request) {
				if user, password, _ := r.BasicAuth(); user == "me" && password == "secret" {
					fmt.Fprint(w, `["192.168.0.1:80"]`)
				}
			}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(tt.answer)
			defer server.Close()
			tt.options.URL = server.URL + "/servers"
			listed(t, NewHTTP(tt.options), tt.want)
		})
	}
}

// The first connection leads to an address that the name may have had earlier. No name here needs a name server.
func TestAPollLeavesAnAddressThatItsNameHasLost(t *testing.T) {
	const first, later = "192.168.0.1:80", "192.168.0.2:80"
	for name, tt := range map[string]struct{ host, firstAddr, want string }{
		"the name has moved":  {"localhost", "127.0.0.2", later},
		"it has the address":  {"localhost", "127.0.0.1", first},
		"the lookup fails":    {"no..name", "127.0.0.2", first},
		"the URL has no name": {"127.0.0.1", "127.0.0.2", first},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", tt.firstAddr+":0")
			must(t, err)
			old := &httptest.Server{Listener: listener, Config: &http.Server{Handler: replies(`["` + first + `"]`)}}
			old.Start()
			defer old.Close()
			current := httptest.NewServer(replies(`["` + later + `"]`))
			defer current.Close()
			next := old
			dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
				address := next.Listener.Addr().String()
				next = current
				return new(net.Dialer).DialContext(ctx, network, address)
			}
			_, port, _ := net.SplitHostPort(listener.Addr().String())
			h := NewHTTP(HTTPOptions{URL: "http://" + tt.host + ":" + port})
			h.client.SetTransport(tlsclient.NewClient(h.options.TLS).Transport(tlsclient.NewHTTPTransport(dial, nil)))

			listed(t, h, first+"*1")
			listed(t, h, tt.want+"*1")
		})
	}
}

func hasStatus(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

// replies returns a handler that replies with a text.
func replies(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }
}

func TestNotModified(t *testing.T) {
	list := `["192.168.0.1:80"]`
	full := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tag := fmt.Sprintf(`"%d"`, len(list))
		w.Header().Set("ETag", tag)
		if r.Header.Get("If-None-Match") == tag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		full++
		fmt.Fprint(w, list)
	}))
	defer server.Close()
	source := NewHTTP(HTTPOptions{URL: server.URL})
	for range 3 {
		listed(t, source, "192.168.0.1:80*1")
	}
	list = `["192.168.0.1:80", "192.168.0.2:80"]`
	for range 3 {
		listed(t, source, "192.168.0.1:80*1 192.168.0.2:80*1")
	}
	if full != 2 {
		t.Errorf("%d complete replies, want 2", full)
	}
}

func TestSilentEndpoint(t *testing.T) {
	end := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-end }))
	defer server.Close()
	defer close(end)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	_, err := NewHTTP(HTTPOptions{URL: server.URL}).List(ctx)

	compare(t, "", err, "! deadline")
}

func TestAnEndpointThatRefuses(t *testing.T) {
	addr := servertest.Port(t).String()

	listed(t, NewHTTP(HTTPOptions{URL: "http://" + addr}), "! dial tcp "+addr+": connect: connection refused")
}
