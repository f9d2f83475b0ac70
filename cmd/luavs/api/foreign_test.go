package api

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"luavs/engine/status"
)

// TestPagesOfOtherSitesAreRefused has the headers that browsers and other clients send to a port that
// leads to the socket.
func TestPagesOfOtherSitesAreRefused(t *testing.T) {
	done := 0
	c := serve(t, &Server{
		Reload: func(context.Context) error { done++; return nil },
		Status: func(context.Context) (status.Status, error) { done++; return status.Status{}, nil },
	})
	for _, tt := range []struct {
		name, host, headers string
		refused             bool
	}{
		{"curl by the socket", "luavs", "", false},
		{"curl by a port", "localhost:9000", "", false},
		{"curl by an address", "127.0.0.1:9000", "", false},
		{"curl by an IPv6 address", "[::1]:9000", "", false},
		{"a page of another site", "localhost:9000", "Origin: https://www.example.org, Sec-Fetch-Site: cross-site", true},
		{"an old browser", "localhost:9000", "Origin: https://www.example.org", true},
		{"a page without an origin", "localhost:9000", "Origin: null", true},
		{"a page of another port", "localhost:9000", "Origin: http://localhost:3000, Sec-Fetch-Site: same-site", true},
		{"an image in a page of another site", "localhost:9000", "Sec-Fetch-Site: cross-site", true},
		{"a site whose name has our address", "www.example.org:9000", "Origin: http://www.example.org:9000", true},
		{"the same, reading", "www.example.org:9000", "", true},
		{"the address typed into a browser", "localhost:9000", "Sec-Fetch-Site: none", false},
		{"a page of the same origin", "localhost:9000", "Origin: http://localhost:9000, Sec-Fetch-Site: same-origin", false},
	} {
		for _, request := range []string{"GET /v1/status", "POST /v1/reload"} {
			method, path, _ := strings.Cut(request, " ")
			r, err := http.NewRequest(method, "http://"+tt.host+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			for header := range strings.SplitSeq(tt.headers, ", ") {
				if name, value, ok := strings.Cut(header, ": "); ok {
					r.Header.Set(name, value)
				}
			}
			done = 0
			res, err := dialing(c.path).Do(r)
			if err != nil {
				t.Fatal(err)
			}
			res.Body.Close()
			if refused := res.StatusCode == http.StatusForbidden; refused != tt.refused || refused == (done == 1) {
				t.Errorf("%s, %s: status %d, done %d times", tt.name, request, res.StatusCode, done)
			}
		}
	}
}
