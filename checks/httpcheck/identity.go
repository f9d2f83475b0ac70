package httpcheck

import (
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
)

// String returns the identity of the check. Credentials, bodies and certificates appear
// as digests.
func (c *HTTPCheck) String() string { return c.describe(new(check.Identity)) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c *HTTPCheck) Label() string { return c.describe(&check.Identity{IsLabel: true}) }

func (c *HTTPCheck) describe(id *check.Identity) string {
	set := c.set
	id.Word(set.scheme())
	id.Word(set.Method)
	id.Word(set.Path)
	connect.AddRoute(id, set.Route)
	id.Field("proxy_protocol", string(set.Proxy))
	if set.Through.IsValid() {
		id.Field("through", set.Through.String())
	}
	id.Field("proxy_for", set.ProxyFor)
	id.Digest("proxy_auth", set.ProxyAuth.Identity())
	id.Field("host", set.Host)
	id.Headers(set.Header)
	id.Digest("auth", set.Auth.Identity())
	id.Digest("request_body", set.RequestBody)
	if set.Version != HTTP11 {
		id.Field("version", string(set.Version))
	}
	id.Number("redirects", set.Redirects, 0)
	id.Flag("reuse", set.Reuse)
	addWants(id, set)
	tlsclient.AddSettings(id, set.TLSSettings)
	return id.String()
}

// addWants adds what the response must be.
func addWants(id *check.Identity, set HTTP) {
	id.Field("status", set.Status.String())
	id.Field("degraded_status", set.DegradedStatus.String())
	for _, w := range set.HeaderWants {
		id.Field("response_header", w.String())
	}
	id.Field("body", set.BodyContains)
	id.Pattern("body_match", set.BodyMatch)
	for _, w := range set.JSON {
		id.Field("json", w.String())
	}
	id.Number("body_limit", set.BodyLimit, check.DefaultLimit)
	// PartialBody is left out, so that saved state and older directors still recognise checks with HAProxy's rules.
	id.Duration("degraded_latency", set.DegradedLatency)
	id.Duration("max_latency", set.MaxLatency)
}
