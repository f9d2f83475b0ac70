package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// A call is a request of a policy to the outside, such as http.post. It also serves as the pattern with which a test
// selects calls; see [call.matches].
type call struct {
	name   string
	fields map[string]string

	// headers are those of an HTTP request, by lowercase name. String omits them, because they hold credentials.
	headers map[string]string

	// by has made the call. It is nil in a pattern, and for a call of the test itself.
	by *process

	// director restricts a pattern to the calls of one director, unless it is nil.
	director *director
}

// anyRequest names an HTTP request whose method has no name of its own. As a pattern, it matches every method.
const anyRequest = "http.request"

// callFields lists the calls that a test can mock, each with its fields. The first field says where the call goes.
var callFields = map[string][]string{
	"dns.lookup":   {"name", "type"},
	"exec.run":     {"command", "stdin", "user"},
	"http.delete":  {"url", "socket", "body"},
	"http.get":     {"url", "socket", "body"},
	"http.head":    {"url", "socket", "body"},
	"http.options": {"url", "socket", "body"},
	"http.patch":   {"url", "socket", "body"},
	"http.post":    {"url", "socket", "body"},
	"http.put":     {"url", "socket", "body"},
	anyRequest:     {"url", "socket", "body", "method"},
	"icmp.ping":    {"addr"},
	"notify.mail":  {"to", "subject", "text"},
	"tcp.connect":  {"addr"},
	"tcp.send":     {"addr", "data"},
	"tls.inspect":  {"addr"},
	"udp.connect":  {"addr"},
	"udp.send":     {"addr", "data"},
}

func (c call) String() string {
	text := c.name
	for _, field := range callFields[c.name] {
		if c.fields[field] != "" {
			text += fmt.Sprintf(" %s=%q", field, c.fields[field])
		}
	}
	if c.director != nil {
		text += " by " + c.director.name
	}
	return text
}

// destination returns the field that says where the call goes, such as the URL.
func (c call) destination() string {
	if fields := callFields[c.name]; len(fields) > 0 {
		return c.fields[fields[0]]
	}
	return ""
}

// peer returns the program that a call runs, its Unix socket or the host of its URL. It is empty for other calls.
func (c call) peer() string {
	if c.name == "exec.run" {
		program, _, _ := strings.Cut(c.destination(), " ")
		return program
	}
	u, err := url.Parse(c.fields["url"])
	if err != nil {
		return ""
	}
	return cmp.Or(c.fields["socket"], u.Host)
}

// matches reports whether c has the pattern's name, and contains each of its strings in the same field or header.
func (c call) matches(pattern call) bool {
	isByOther := c.by == nil || c.by.director != pattern.director
	if pattern.director != nil && isByOther {
		return false
	}
	for field, part := range pattern.fields {
		if !strings.Contains(c.fields[field], part) {
			return false
		}
	}
	for name, part := range pattern.headers {
		if value, sent := c.headers[name]; !sent || !strings.Contains(value, part) {
			return false
		}
	}
	if pattern.name == anyRequest {
		return strings.HasPrefix(c.name, "http.")
	}
	return c.name == pattern.name
}

// showHeaders returns those headers of c that a pattern asks about.
func (c call) showHeaders(pattern call) (text string) {
	for _, name := range slices.Sorted(maps.Keys(pattern.headers)) {
		if value, sent := c.headers[name]; sent {
			text += fmt.Sprintf(" %s=%q", name, value)
		} else {
			text += " without " + name
		}
	}
	return text
}

// stableDestination returns the destination without the query of a URL, which often differs from call to call.
func (c call) stableDestination() string {
	if !strings.HasPrefix(c.name, "http.") {
		return c.destination()
	}
	url, _, _ := strings.Cut(c.destination(), "?")
	return url
}

// target is the stable destination with the Unix socket of a request, because several sockets can have the same URL.
func (c call) target() string {
	if socket := c.fields["socket"]; socket != "" {
		return c.stableDestination() + " on " + socket
	}
	return c.stableDestination()
}

// patternFor returns a pattern for the calls of the same kind and socket whose destination contains a text.
func (c call) patternFor(destination string) call {
	pattern := call{name: c.name, fields: map[string]string{}}
	if fields := callFields[c.name]; len(fields) > 0 {
		pattern.fields[fields[0]] = destination
	}
	if socket := c.fields["socket"]; socket != "" {
		pattern.fields["socket"] = socket
	}
	return pattern
}

// fullPattern returns a pattern with all that a call sends, apart from its headers.
func (c call) fullPattern() call {
	pattern := call{name: c.name, fields: map[string]string{}}
	for _, field := range callFields[c.name] {
		pattern.fields[field] = c.fields[field]
	}
	return pattern
}
