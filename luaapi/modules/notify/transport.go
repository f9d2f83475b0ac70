package notify

import (
	"net/http"

	"luavs/checks"
	"luavs/checks/tlsclient"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readTransport reads the fields that say how to connect to an HTTP server. After a configuration error, which it
// records in f, it returns nil.
func readTransport(f *args.Fields) http.RoundTripper {
	proxy := settings.ReadProxy(f)
	client, err := tlsclient.Open(settings.ReadTrust(f))
	isInvalid := settings.NoteSettings(f, err)
	if isInvalid {
		return nil
	}
	base := tlsclient.NewHTTPTransport(dns.Dialer{}.DialContext, proxy)
	base.DisableKeepAlives = true
	return client.Transport(base)
}

// An authTransport adds credentials to every request, and reads them anew each time, because their files may have
// changed. Its client must not follow redirects, or the credentials could reach another host.
type authTransport struct {
	auth checks.Auth
	next http.RoundTripper
}

// RoundTrip implements [http.RoundTripper].
func (a authTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	auth, err := a.auth.Current()
	if err != nil {
		return nil, err
	}
	if value := auth.HeaderValue(); value != "" {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", value)
	}
	return a.next.RoundTrip(r)
}
