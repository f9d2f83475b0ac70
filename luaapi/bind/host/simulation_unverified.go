package host

import (
	"context"
	"net/http"
)

type unverifiedKey struct{}

// Unverified is the simulated transport of a client with verify = false.
type Unverified struct{ Next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (u Unverified) RoundTrip(r *http.Request) (*http.Response, error) {
	return u.Next.RoundTrip(r.WithContext(context.WithValue(r.Context(), unverifiedKey{}, true)))
}

// IsUnverified reports whether a simulated request accepts any certificate.
func IsUnverified(r *http.Request) bool { return r.Context().Value(unverifiedKey{}) != nil }
