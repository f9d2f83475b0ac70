package reload

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"testing"

	"luavs/engine/model/problem"
)

var discardLog = slog.New(slog.DiscardHandler)

// must ends the test if err is not nil.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expect[T any](t testing.TB, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// expectText checks that a text contains another.
func expectText(t testing.TB, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s: got %q, want %q in it", what, got, want)
	}
}

// expectError checks that there is an error, and that its message contains each of the given texts.
func expectError(t testing.TB, err error, want ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want one with %q", want)
	}
	for _, text := range want {
		expectText(t, "error", err.Error(), text)
	}
}

func expectCancellation(t testing.TB, what string, err error) {
	t.Helper()
	if !errors.Is(err, context.Canceled) {
		t.Errorf("%s: got %v, want context.Canceled", what, err)
	}
}

func expectProblems(t testing.TB, got []problem.Problem, want ...problem.Name) {
	t.Helper()
	hasName := func(p problem.Problem, name problem.Name) bool { return p.Name == name }
	if !slices.EqualFunc(got, want, hasName) {
		t.Fatalf("the problems are %+v, want %v", got, want)
	}
}

// mentions is like strings.Contains, but only an empty text mentions "".
func mentions(text, part string) bool {
	if part == "" {
		return text == ""
	}
	return strings.Contains(text, part)
}

// edit replaces the first occurrence of old in a policy. It panics if there is none, so that a test cannot silently run
// with the unedited policy.
func edit(policy, old, replacement string) string {
	if !strings.Contains(policy, old) {
		panic("the policy does not contain " + old)
	}
	return strings.Replace(policy, old, replacement, 1)
}
