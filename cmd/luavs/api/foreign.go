package api

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// refuseForeign refuses requests that a page of another site sends. That is possible once somebody
// forwards the socket to a port, as `ssh -L` does: every page in a browser can reach the ports of its
// machine.
func refuseForeign(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isForeign(r) {
			http.Error(w, "refused: sent by a page of another site, or to a name other than localhost", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// isForeign reports whether a browser says that another site sent the request, or the Host is the name
// of one: any site can have the address 127.0.0.1 in its DNS, and is no other site to the browser then.
// Commands and curl send neither Origin nor Sec-Fetch-Site.
func isForeign(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
		return true
	}
	if text := r.Header.Get("Origin"); text != "" {
		origin, err := url.Parse(text)
		if err != nil || !strings.EqualFold(origin.Host, r.Host) {
			return true
		}
	}
	return isDomain(r.Host)
}

// isDomain reports whether a Host header has a name with a dot, and so no address and no name such as
// localhost.
func isDomain(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	return err != nil && strings.Contains(name, ".")
}
