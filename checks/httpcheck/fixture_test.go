package httpcheck

import (
	"net/netip"
	"reflect"
	"regexp"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

// ask runs a check once, with a timeout that even a busy machine does not reach.
func ask(t testing.TB, c check.Check, addr netip.AddrPort) check.Result {
	t.Helper()
	return checktest.Ask(t, c, addr, checktest.Long)
}

// askWithoutLeaks is [checktest.AskFor], and also fails the test if the run leaves a goroutine or a file behind.
func askWithoutLeaks(t *testing.T, c check.Check, addr netip.AddrPort, want check.Result) (got check.Result) {
	t.Helper()
	checktest.LeavesNothing(t, func() { got = checktest.AskFor(t, c, addr, want) })
	return got
}

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func expectMatch(t *testing.T, what, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("%s: got %q, want a match of %q", what, got, pattern)
	}
}

// newHTTP makes a check of settings without mistakes.
func newHTTP(t testing.TB, settings HTTP) *HTTPCheck {
	t.Helper()
	return checktest.Made(t, NewHTTP, settings)
}

// statusSet parses a set without mistakes.
func statusSet(t testing.TB, text string) StatusSet {
	t.Helper()
	return checktest.Made(t, ParseStatusSet, text)
}

// site returns settings that expect a text on a page of [checktest.NginxSites].
func site(path, text string) HTTP {
	return HTTP{Host: "www.example.org", Path: path, BodyContains: text}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// chunkedOK is the header of a response with a chunked body.
const chunkedOK = checktest.StatusOK + "Transfer-Encoding: chunked\r\n\r\n"
