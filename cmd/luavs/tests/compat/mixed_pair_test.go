package compat

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// During a rolling upgrade, the directors share their commands, and each takes over from the other.
func TestExtendedAPairWithARealRelease(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "busybox-static", "curl", "jq", "openssl")
	servertest.AsRoot(t)
	earlier := buildLastRelease(t)

	const limit = 5 * time.Minute
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	script := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
		"bash", "-c", read(t, "testdata/mixed_pair.sh"))
	script.Dir = t.TempDir()
	script.Env = append(os.Environ(), "EARLIER="+earlier, "PRESENT="+luavs)

	output, err := script.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}
