package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/engine/control/request"
)

func TestRemoteClientSendsNoKeyInClearText(t *testing.T) {
	for address, accepted := range map[string]bool{
		"https://lb.example.org:9756": true, "http://127.0.0.1:9756/": true, "http://[::1]:9756": true, "http://localhost:9756": true,
		"http://192.0.2.1:9756": false, "http://localhost.example.org": false, "lb.example.org:9756": false, "https://ci:secret@lb": false,
	} {
		if _, err := NewRemoteClient(Remote{URL: address}); (err == nil) != accepted {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestRemoteClientRetriesAfterItsRateAndFollowsNoRedirect(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !strings.Contains(string(body), "web1") || bearer(r) != "secret" {
			t.Errorf("got %q with %v", body, r.Header)
		}
		if requests.Add(1) == 1 {
			tooMany(w, "too many")
			return
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	}))
	defer server.Close()
	client, err := NewRemoteClient(Remote{URL: server.URL, Secret: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.Command(t.Context(), request.Command{Server: "web1"})
	if err == nil || !strings.Contains(err.Error(), "307") || requests.Load() != 2 {
		t.Errorf("after %d requests: %v", requests.Load(), err)
	}
}

func TestRemoteClientPrintsNoErrorPageOfAProxy(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(http.StatusBadGateway)
		io.WriteString(w, "<html>\r\n</html>")
	}))
	defer server.Close()
	client, err := NewRemoteClient(Remote{URL: server.URL, Secret: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = client.Status(t.Context())
	if err == nil || !strings.Contains(err.Error(), "502 Bad Gateway from a proxy") || strings.Contains(err.Error(), "<html>") {
		t.Errorf("got %v", err)
	}
}
