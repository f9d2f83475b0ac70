package check_test

import (
	"reflect"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func parseHex(t *testing.T, text string) check.Hex {
	t.Helper()
	return checktest.Made(t, check.ParseHex, text)
}
