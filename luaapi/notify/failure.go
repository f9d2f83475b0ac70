package notify

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/feed"
)

const (
	firstRetry    = 10 * time.Second
	lastRetry     = 5 * time.Minute
	maxRetryAfter = time.Hour

	lastCriticalRetry = 30 * time.Second // replaces lastRetry while a critical problem is undelivered

	maxErrorBody = 4 << 10 // bytes that are read of an error response
	maxExcerpt   = 200     // bytes that are shown of it
	minSecret    = 6       // bytes; shorter parts of a URL are words such as "api"
)

// A backoff spaces out the attempts to deliver something. Its zero value means that nothing has failed.
type backoff struct {
	failures int
	until    time.Time
	demanded time.Time // the receiver wants no attempt before this
	err      error
}

// fail records a failed attempt. The next one is at most longest away, unless the receiver asks for more.
func (b *backoff) fail(err error, longest time.Duration) {
	b.failures++
	wait := feed.Backoff{First: firstRetry, Max: longest}.Delay(b.failures)
	b.err = fmt.Errorf("%w; will retry", err)
	if response, ok := errors.AsType[*statusError](err); ok {
		b.demanded = time.Now().Add(response.retryAfter)
		if response.retryAfter > wait {
			wait = response.retryAfter
			b.err = fmt.Errorf("%w after %s, as the receiver asks", b.err, check.ShortDuration(wait.Round(time.Second)))
		}
	}
	b.until = time.Now().Add(wait)
}

// hurry allows the next attempt as soon as the receiver does, and starts over with the shortest delay.
func (b *backoff) hurry() { b.failures, b.until = 0, b.demanded }

func (b *backoff) isWaiting() bool { return time.Now().Before(b.until) }

// A statusError is an HTTP response other than 2xx.
type statusError struct {
	status     int
	excerpt    string
	retryAfter time.Duration
}

func (e *statusError) Error() string {
	if isRedirect := e.status/100 == 3; isRedirect {
		return fmt.Sprintf("status %d: the URL redirects; use the final URL", e.status)
	}
	return fmt.Sprintf("status %d%s", e.status, e.excerpt)
}

// errMailRejected is part of the error for a mail that the server has refused for good after reading it.
var errMailRejected = errors.New("the mail was rejected")

// isAboutContent reports whether a receiver has rejected one message, and may accept others.
func isAboutContent(err error) bool {
	if errors.Is(err, errMailRejected) {
		return true
	}
	response, ok := errors.AsType[*statusError](err)
	if !ok || response.retryAfter > 0 {
		return false
	}
	switch response.status {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return true
	}
	return false
}

// parseRetryAfter returns the delay that a Retry-After header asks for (RFC 9110, 10.2.3), or zero.
func parseRetryAfter(value string) time.Duration {
	if date, err := http.ParseTime(value); err == nil {
		return min(max(0, time.Until(date)), maxRetryAfter)
	}
	seconds, _ := strconv.ParseUint(value, 10, 32) // the largest if it is too large, and zero if it is no number
	return min(time.Duration(seconds)*time.Second, maxRetryAfter)
}

// longWord matches what may be a token or key, if it also has a digit.
var longWord = regexp.MustCompile(`[\w+=-]{20,}`)

// excerpt returns a colon and the start of a receiver's explanation on one line, or nothing if there is none.
// Receivers often quote the request, so it hides the given secrets and all that looks like one.
func excerpt(text string, secrets []string) string {
	const hidden = "***"
	text = text[:min(len(text), maxErrorBody)]
	for _, secret := range secrets {
		if len(secret) >= minSecret {
			text = strings.ReplaceAll(text, secret, hidden)
		}
	}
	text = longWord.ReplaceAllStringFunc(text, func(word string) string {
		if strings.ContainsAny(word, "0123456789") {
			return hidden
		}
		return word
	})
	text = strings.Join(strings.Fields(text), " ")
	if text == "" {
		return ""
	}
	return ": " + checks.Printable(text, maxExcerpt)
}

// secretsOf returns the parts of a request that may be secret.
func secretsOf(address string, header http.Header) (secrets []string) {
	for name, values := range header {
		if name != "Content-Type" && name != "Accept" && name != "User-Agent" {
			secrets = append(secrets, strings.Fields(strings.Join(values, " "))...)
		}
	}
	_, password, _ := (&http.Request{Header: header}).BasicAuth()
	secrets = append(secrets, password)
	u, err := url.Parse(address)
	if err != nil {
		return secrets
	}
	password, _ = u.User.Password()
	secrets = append(secrets, password, u.RawQuery)
	secrets = append(secrets, strings.Split(u.Path+"/"+u.EscapedPath(), "/")...)
	for _, values := range u.Query() {
		secrets = append(secrets, values...)
	}
	return secrets
}
