package repotest

import (
	"os/exec"
	"testing"

	"luavs/checks/servertest"
)

func TestEachFaultFiresOneAlertingRule(t *testing.T) {
	if !servertest.Installed(t, "prometheus") {
		return
	}

	out, err := exec.Command("promtool", "test", "rules", "testdata/alert_rules.yml").CombinedOutput()

	if err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, out)
	}
}
