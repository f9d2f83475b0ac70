package host

import (
	"context"
	"net/http"
)

type socketKey struct{}

// ThroughSocket is the simulated transport of a client that connects to the Unix socket at Path.
type ThroughSocket struct {
	Path string
	Next http.RoundTripper
}

// RoundTrip implements [http.RoundTripper].
func (s ThroughSocket) RoundTrip(r *http.Request) (*http.Response, error) {
	return s.Next.RoundTrip(r.WithContext(context.WithValue(r.Context(), socketKey{}, s.Path)))
}

// SocketOf returns the Unix socket of a simulated request, or "" if the request is for the network.
func SocketOf(r *http.Request) string {
	path, _ := r.Context().Value(socketKey{}).(string)
	return path
}
