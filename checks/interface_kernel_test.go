//go:build kernel

package checks

import (
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestKernelInterface(t *testing.T) {
	for _, step := range []struct {
		command string
		want    check.Result
	}{
		{"ip link add track0 type veth peer name track1", checktest.Fail(check.Verdict, "track0 is down")},
		{"ip link set track0 up", checktest.Fail(check.Verdict, "track0 has no carrier")},
		{"ip link set track1 up", checktest.Passing("track0 is up")},
		{"ip link del track0", checktest.Fail(check.Verdict, "track0 does not exist")},
	} {
		runIP(t, "", step.command)
		servertest.Await(t, func() error {
			got := Interface{Name: "track0"}.Check(t.Context(), check.Target{})
			return servertest.Want(got == step.want, "got %+v, want %+v", got, step.want)
		})
	}
}
