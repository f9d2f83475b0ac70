package textfmt_test

import (
	"reflect"
	"testing"
)

// expect fails the test unless got is deeply equal to want.
func expect[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}
