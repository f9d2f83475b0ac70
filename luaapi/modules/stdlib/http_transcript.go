package stdlib

import (
	"cmp"
	"net/http"

	"luavs/checks/check"
)

// A transcribingTransport shows each request and response to luavs try --verbose, including those of redirects.
type transcribingTransport struct{ next http.RoundTripper }

func (t transcribingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	shown := check.TranscriptOf(r.Context())
	if shown == nil {
		return t.next.RoundTrip(r)
	}
	shown.Request(r.Method, cmp.Or(r.Host, r.URL.Host), r.URL.RequestURI(), r.Header, r.ContentLength)
	response, err := t.next.RoundTrip(r)
	if err == nil {
		shown.Response(response)
	}
	return response, err
}

// CloseIdleConnections lets [http.Client.CloseIdleConnections] reach the transport below.
func (t transcribingTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}
