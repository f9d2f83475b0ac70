package policytest

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// ExpectContains reports an error unless got contains want.
func ExpectContains(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s:\ngot  %q\nwant %q in it", what, got, want)
	}
}

// ExpectPrefix fails the test unless got begins with want. The label identifies the expectation in the message.
func ExpectPrefix(t *testing.T, label, got, want string) {
	t.Helper()
	if !strings.HasPrefix(got, want) {
		t.Errorf("%s: got %q, want it to begin with %q", label, got, want)
	}
}

// Expect reports an error if got is not want. In this and similar methods, label names the value or the moment.
func (l *Live) Expect(label, got, want string) {
	l.Helper()
	if got != want {
		l.Errorf("%s: got %q, want %q", label, got, want)
	}
}

// ExpectCount reports an error if got is not want.
func (l *Live) ExpectCount(label string, got, want int) {
	l.Helper()
	if got != want {
		l.Errorf("%s: got %d, want %d", label, got, want)
	}
}

// ExpectIn fails the test unless got contains want. The label identifies the expectation in the message.
func (l *Live) ExpectIn(label, got, want string) {
	l.Helper()
	if !strings.Contains(got, want) {
		l.Errorf("%s: got %.2000q, want %q in it", label, got, want)
	}
}

// ExpectNotIn reports an error if got contains unwanted.
func (l *Live) ExpectNotIn(label, got, unwanted string) {
	l.Helper()
	if strings.Contains(got, unwanted) {
		l.Errorf("%s: got %.2000q, want no %q in it", label, got, unwanted)
	}
}

// ExpectLua runs code as [Live.Lua] does, and compares the results with want.
func (l *Live) ExpectLua(label, code, want string) {
	l.Helper()
	l.Expect(label, l.Lua(code), want)
}

// ExpectMembers compares the members of the virtual server 10.0.0.1:80 with want.
func (l *Live) ExpectMembers(label, want string) {
	l.Helper()
	l.Expect("members "+label, l.Members(Service), want)
}

// ExpectLogged reports an error unless the log contains text exactly the given number of times.
func (l *Live) ExpectLogged(text string, times int) {
	l.Helper()
	log := l.Logged.String()
	got := strings.Count(log, text)
	if got != times {
		l.Errorf("the log has %q %d times, want %d:\n%.4000s", text, got, times, log)
	}
}

// AwaitValue returns the next value from a channel, and ends the test if none comes. The label names it.
func AwaitValue[T any](t *testing.T, label string, values <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-values:
	case <-time.After(servertest.Patience):
		t.Fatalf("still waiting for %s after %v", label, servertest.Patience)
	}
	return value
}
