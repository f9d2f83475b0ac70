package sorrypage

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"luavs/ipvs"
)

// Page is what clients get while their virtual server has no server in rotation. It never changes.
type Page struct {
	Text []byte // sent with status 503
	Type string // of Text, as in Content-Type

	// Redirect is where clients are sent instead, with status 302; see [CheckRedirect]. Empty: they
	// get Text.
	Redirect string
}

// portDistance is the distance from the port of a virtual server to that of its page.
const portDistance = 20000

// Destination returns where the page of a virtual server is. Its port is that of the virtual server
// and 20000: 20080 for 80.
func Destination(of ipvs.ServiceKey) ipvs.Destination {
	return ipvs.Destination{Addr: netip.AddrPortFrom(of.Addr.Addr(), of.Addr.Port()+portDistance), Weight: 1}
}

// Check returns an error if a service cannot have a page.
func Check(of ipvs.Service) error {
	switch port := of.Addr.Port(); {
	case of.FWMark > 0:
		return errors.New("a firewall mark has no address to serve the page on; use a web server, as in policy = policy.standard { sorry_server = ... }")
	case of.Protocol != ipvs.TCP:
		return fmt.Errorf("is for HTTP over TCP, not for %v", of.Protocol)
	case port == 443:
		return errors.New("port 443 is for HTTPS, and LuaVS has no certificate; use a web server, as in policy = policy.standard { sorry_server = ... }")
	case port == 0 || port > 65535-portDistance:
		return fmt.Errorf("works for virtual servers with a port from 1 to %d", 65535-portDistance)
	}
	return nil
}

// CheckRedirect returns an error unless a text is the whole address of a web page.
func CheckRedirect(text string) error {
	u, err := url.Parse(text)
	odd := func(r rune) bool { return r <= ' ' || r > '~' }
	if err != nil || !isPageURL(u) || strings.ContainsFunc(text, odd) {
		return errors.New(`want the full URL of a page, such as "https://status.example.org/", in ASCII and without spaces`)
	}
	return nil
}

// isPageURL reports whether u leads to a web server, and has no credentials.
func isPageURL(u *url.URL) bool {
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	return isHTTP && u.Hostname() != "" && u.User == nil
}

// Join returns the members of a service, and its page if none of them has a weight. Both are sorted by
// address. p may be nil.
func (p *Page) Join(members []ipvs.Destination, of ipvs.ServiceKey) []ipvs.Destination {
	if p == nil || slices.ContainsFunc(members, func(d ipvs.Destination) bool { return d.Weight > 0 }) {
		return members
	}
	page := Destination(of)
	all := slices.DeleteFunc(slices.Clone(members), func(d ipvs.Destination) bool { return d.Addr == page.Addr })
	all = append(all, page)
	slices.SortFunc(all, func(a, b ipvs.Destination) int { return a.Addr.Compare(b.Addr) })
	return all
}
