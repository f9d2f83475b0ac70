package discovery

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// The parts of a Link header (RFC 8288): a link with its parameters, and one parameter.
var (
	linkValue     = regexp.MustCompile(`<([^>]*)>((?:"(?:[^"\\]|\\.)*"|[^",<])*)`)
	linkParameter = regexp.MustCompile(`;\s*([^\s=;]+)\s*=\s*("(?:[^"\\]|\\.)*"|[^;]*)`)
)

// nextPage returns the URL of the page after the one at a URL, or nil if there is none. Requests carry
// credentials, so a page at another origin is an error.
func nextPage(at *url.URL, header http.Header) (*url.URL, error) {
	target, hasNext := nextLink(header)
	if !hasNext {
		return nil, nil
	}
	next, err := at.Parse(target)
	if err != nil {
		return nil, errors.New("the link to the next page is not a valid URL")
	}
	if origin(next) != origin(at) {
		return nil, fmt.Errorf("the next page is at another origin, %.100s; make the endpoint link to %s",
			origin(next), origin(at))
	}
	next.User = nil
	return next, nil
}

// nextLink returns the target of the first link with the relation "next".
func nextLink(header http.Header) (string, bool) {
	links := strings.Join(header.Values("Link"), ",")
	for _, match := range linkValue.FindAllStringSubmatch(links, -1) {
		target, parameters := match[1], match[2]
		if isNext(parameters) {
			return strings.TrimSpace(target), true
		}
	}
	return "", false
}

// isNext reports whether the parameters of a link have the relation "next".
func isNext(parameters string) bool {
	for _, match := range linkParameter.FindAllStringSubmatch(strings.ToLower(parameters), -1) {
		name, value := match[1], match[2]
		if name == "rel" {
			relations := strings.Fields(strings.Trim(value, `"' `))
			return slices.Contains(relations, "next")
		}
	}
	return false
}

// origin returns the scheme, host and port of a URL (RFC 6454).
func origin(u *url.URL) string {
	defaultPorts := map[string]string{"http": "80", "https": "443"}
	return u.Scheme + "://" + net.JoinHostPort(strings.ToLower(u.Hostname()), cmp.Or(u.Port(), defaultPorts[u.Scheme]))
}
