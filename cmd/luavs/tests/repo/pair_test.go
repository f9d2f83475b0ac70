package repo

import (
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// TestExtendedPairStepsWorkAsThePageSays runs the commands of "Set up a pair" on two directors that have only the package.
func TestExtendedPairStepsWorkAsThePageSays(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "make", "nginx", "systemd")
	const page = "how-to/failover.md"
	runOnMachines(t, "testdata/pair.sh",
		"STEP_COPY="+doctest.Snippet(t, page, "pair-copy"),
		"STEP_DIRECTOR="+doctest.Snippet(t, page, "pair-director"),
		"STEP_FAILOVER="+doctest.Snippet(t, page, "pair-failover"),
	)
}
