package checks

import (
	"net/netip"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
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

// expectOneMistake fails the test unless err is a single line that begins with prefix.
func expectOneMistake(t *testing.T, err error, prefix string) {
	t.Helper()
	if err == nil || !strings.HasPrefix(err.Error(), prefix) || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v, want one error that begins with %s", err, prefix)
	}
}

func newHTTP(t testing.TB, settings httpcheck.HTTP) *httpcheck.HTTPCheck {
	t.Helper()
	return checktest.Made(t, httpcheck.NewHTTP, settings)
}

func newHandshake(t testing.TB, settings Handshake) *HandshakeCheck {
	t.Helper()
	return checktest.Made(t, NewHandshake, settings)
}

func newGRPC(t testing.TB, settings GRPC) *GRPCCheck {
	t.Helper()
	return checktest.Made(t, NewGRPC, settings)
}

func parseHex(t testing.TB, text string) check.Hex {
	t.Helper()
	return checktest.Made(t, check.ParseHex, text)
}

// unverified accepts any certificate.
var unverified = tlsclient.TLSSettings{InsecureSkipVerify: true}
