package httpcheck

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/internal/secret"
	"luavs/internal/textfmt"
)

// mistakes joins all that is wrong with the settings.
func (settings HTTP) mistakes() error {
	errs := []error{settings.Route.Mistakes(), settings.Proxy.Mistake(), settings.requestMistake()}
	for _, name := range slices.Sorted(maps.Keys(settings.Header)) {
		errs = append(errs, settings.headerMistake(name))
	}
	errs = append(errs, settings.Auth.mistake("auth"), settings.ProxyAuth.mistake("proxy_auth"),
		settings.proxyMistake(), settings.connectionMistake(), settings.responseMistake(), settings.tlsMistake())
	return errors.Join(errs...)
}

func (settings HTTP) requestMistake() error {
	hasValidStart := settings.AnyPath || strings.HasPrefix(settings.Path, "/")
	redactedPath := secret.Path(settings.Path)
	encodingAdvice := "write spaces and control characters as %20"
	if strings.ContainsFunc(settings.Path, func(r rune) bool { return r > unicode.MaxASCII }) {
		encodingAdvice = "percent-encode characters outside ASCII, as in %C3%A9 for é"
	}
	return errors.Join(
		check.BadValueUnless(isToken(settings.Method), "method", settings.Method, "want a word such as GET"),
		check.BadValueUnless(settings.Method != http.MethodConnect, "method", settings.Method, "see through and proxy_for"),
		check.BadValueUnless(hasValidStart, "path", redactedPath, "want one that starts with /"),
		check.BadValueUnless(check.IsVisibleASCII(settings.Path), "path", redactedPath, "%s", encodingAdvice),
		check.BadValueUnless(check.IsVisibleASCII(settings.Host), "host", settings.Host,
			"want a name or an address, perhaps with :port"),
	)
}

// headerMistake rejects headers that would change how the request is framed, and those that have a setting of their
// own.
func (settings HTTP) headerMistake(name string) error {
	switch name {
	case "Host":
		return check.Mistakef("headers", "Host: use host")
	case "Connection":
		if !settings.asksForUpgrade() {
			return check.Mistakef("headers", `Connection: the check sets it itself; `+
				`only "Upgrade" is possible, with the header Upgrade, version 1.1 and no reuse`)
		}
	case "Content-Length", "Transfer-Encoding":
		return check.Mistakef("headers", "%s: the check sets it itself", name)
	case "Keep-Alive", "Proxy-Connection", "Upgrade":
		if settings.Version == HTTP2 {
			return check.Mistakef("headers", "%s: HTTP/2 has no such header", name)
		}
	case "Authorization":
		if settings.Auth != (Auth{}) {
			return check.Mistakef("headers", "Authorization: auth and bearer set it; give one of them")
		}
	}
	return headerSyntaxMistake(name, settings.Header[name])
}

// headerSyntaxMistake rejects a header that cannot be sent. It never shows a value, which may be secret.
func headerSyntaxMistake(name string, values []string) error {
	if !isToken(name) {
		// The user may have written the whole line as the name.
		name, _, _ = strings.Cut(name, ":")
		return check.Mistakef("headers", "%q: a name is letters, digits and - only", name)
	}
	if slices.ContainsFunc(values, hasControl) {
		return check.Mistakef("headers", "%s: the value has a control character", name)
	}
	return nil
}

// asksForUpgrade reports whether the request asks for another protocol, such as websocket (RFC 9110, 7.8).
func (settings HTTP) asksForUpgrade() bool {
	options := strings.ToLower(strings.Join(settings.Header["Connection"], ","))
	hasBothHeaders := strings.Contains(options, "upgrade") && len(settings.Header["Upgrade"]) > 0
	canUpgrade := settings.Version == HTTP11 && !settings.Reuse
	return hasBothHeaders && canUpgrade
}

// mistake returns what is wrong with credentials, without showing them.
func (a Auth) mistake(field string) error {
	return errors.Join(
		check.MistakeUnless(a.User == "" || a.Bearer == "", "bearer", "want one of auth and bearer, not both"),
		check.MistakeUnless(a.User != "" || a.Password == "", field, "password without user"),
		check.MistakeUnless(!strings.Contains(a.User, ":"), field, "a user name cannot contain : (RFC 7617)"),
		check.MistakeUnless(!hasControl(a.User+a.Password), field, "contains a control character"),
		check.MistakeUnless(check.IsVisibleASCII(a.Bearer), "bearer",
			"want visible ASCII characters only; does it end with a line end?"),
	)
}

// proxyMistake checks the settings for HTTP proxies.
func (settings HTTP) proxyMistake() error {
	isValidHost := check.IsVisibleASCII(settings.ProxyFor) && !strings.ContainsAny(settings.ProxyFor, "/?#@")
	errs := []error{
		check.BadValueUnless(isValidHost, "proxy_for", settings.ProxyFor, "want a host, perhaps with :port"),
	}
	if settings.Through.IsValid() {
		errs = append(errs,
			check.BadValueUnless(settings.Through.Port() > 0, "through", settings.Through, "want a port"),
			check.MistakeUnless(settings.ProxyFor == "", "proxy_for", "want one of through and proxy_for, not both"),
			check.MistakeUnless(settings.Proxy == "", "proxy_protocol",
				"cannot be combined with through; the header would go to the proxy"),
		)
	}
	if !settings.usesProxy() && settings.ProxyAuth != (Auth{}) {
		errs = append(errs, check.Mistakef("proxy_auth", "needs through or proxy_for"))
	}
	if settings.usesProxy() && !settings.TLS {
		errs = append(errs,
			check.MistakeUnless(settings.Host == "", "host",
				"over plain HTTP a proxy replaces it with the name in the address (RFC 9112, 3.2.2)"),
			check.BadValueUnless(settings.Version != HTTP2, "version", settings.Version, "does not work through a proxy without TLS"),
		)
	}
	return errors.Join(errs...)
}

// connectionMistake checks the version, and what concerns more than one request.
func (settings HTTP) connectionMistake() error {
	isKnownVersion := settings.Version == HTTP10 || settings.Version == HTTP11 || settings.Version == HTTP2
	offersHTTP2 := slices.Contains(settings.ALPN, alpnHTTP2)
	allowsHTTP2 := offersHTTP2 || len(settings.ALPN) == 0
	return errors.Join(
		check.BadValueUnless(isKnownVersion, "version", settings.Version, `want "1.0", "1.1" or "2"`),
		check.BadValueUnless(settings.Redirects >= 0 && settings.Redirects <= MaxRedirects, "redirects", settings.Redirects,
			"want 0 to %d", MaxRedirects),
		check.MistakeUnless(!settings.Reuse || settings.Version == HTTP11, "reuse",
			"only connections of HTTP/1.1 can be kept"),
		check.MistakeUnless(settings.Version != HTTP2 || allowsHTTP2, "alpn", `version 2 needs "h2" in it`),
		check.MistakeUnless(settings.Version != HTTP10 || !offersHTTP2, "alpn", `"h2" does not fit version 1.0`),
	)
}

// responseMistake checks what is wanted of the response.
func (settings HTTP) responseMistake() error {
	errs := []error{
		check.BadValueUnless(settings.BodyLimit > 0 && settings.BodyLimit <= maxBodyLimit, "body_limit", settings.BodyLimit,
			"want 1 to %d bytes", maxBodyLimit),
		check.BadValueUnless(settings.Method != http.MethodHead || !settings.hasBodyCondition(), "method", settings.Method,
			"returns no body to check; use GET"),
		settings.latencyMistake(),
	}
	for _, w := range settings.HeaderWants {
		errs = append(errs, w.mistake())
	}
	for _, w := range settings.JSON {
		errs = append(errs, w.mistake())
	}
	return errors.Join(errs...)
}

func (settings HTTP) latencyMistake() error {
	hasBothLimits := settings.DegradedLatency != 0 && settings.MaxLatency != 0
	return errors.Join(
		check.BadValueUnless(settings.DegradedLatency >= 0, "degraded_latency", settings.DegradedLatency,
			"want 0 or more"),
		check.BadValueUnless(settings.MaxLatency >= 0, "max_latency", settings.MaxLatency, "want 0 or more"),
		check.BadValueUnless(!hasBothLimits || settings.DegradedLatency < settings.MaxLatency, "degraded_latency", settings.DegradedLatency,
			"want less than max_latency %v", settings.MaxLatency),
	)
}

func (settings HTTP) tlsMistake() error {
	if settings.TLS {
		return tlsclient.Mistakes(settings.TLSSettings)
	}
	// An identity lists exactly those settings that differ from their defaults.
	var id check.Identity
	tlsclient.AddSettings(&id, settings.TLSSettings)
	if id.Len() > 0 {
		return fmt.Errorf("TLS: the settings%s need TLS", textfmt.Shorten(id.String(), maxExcerpt))
	}
	return nil
}
