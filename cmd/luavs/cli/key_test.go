package cli

import (
	"errors"
	"testing"
)

func TestOnlyCreateAndRevokeTakeTheNameOfAKey(t *testing.T) {
	for _, args := range [][]string{{"create"}, {"revoke"}, {"list", "deploy"}, {"show", "deploy"}} {
		_, err := new(keyOptions).request(args)

		if _, isUsage := errors.AsType[usageError](err); !isUsage {
			t.Errorf("%q: got %v, want a usage error", args, err)
		}
	}
}
