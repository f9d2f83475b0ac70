package repo

import (
	"os/exec"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestEachFaultFiresOneAlertingRule(t *testing.T) {
	servertest.Installed(t, "prometheus")

	out, err := exec.Command("promtool", "test", "rules", "testdata/alert_rules.yml").CombinedOutput()

	if err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, out)
	}
}
