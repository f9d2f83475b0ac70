package repo

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/daemon"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/servertest"
)

func TestUnitPrivileges(t *testing.T) {
	u := hosttest.Unit(t, "Service")
	for _, name := range []string{"AmbientCapabilities", "CapabilityBoundingSet"} {
		if u[name] != "CAP_NET_ADMIN CAP_NET_RAW CAP_NET_BIND_SERVICE" {
			t.Errorf("%s=%s", name, u[name])
		}
	}
	if u["User"] == "" || u["User"] == "root" || u["NoNewPrivileges"] != "yes" {
		t.Errorf("User=%s, NoNewPrivileges=%s", u["User"], u["NoNewPrivileges"])
	}
	if u["Type"] != "notify" || u["WatchdogSec"] == "" {
		t.Errorf("Type=%s, WatchdogSec=%s", u["Type"], u["WatchdogSec"])
	}
}

// TestUnitRestarts checks that systemd retries failed starts forever, and gives the daemon enough time to
// stop.
func TestUnitRestarts(t *testing.T) {
	u, s := hosttest.Unit(t, "Unit"), hosttest.Unit(t, "Service")
	if u["StartLimitIntervalSec"] != "0" || s["Restart"] != "always" {
		t.Errorf("StartLimitIntervalSec=%s in [Unit], Restart=%s", u["StartLimitIntervalSec"], s["Restart"])
	}
	for name, limit := range map[string]time.Duration{"RestartSec": 10 * time.Second, "TimeoutStopSec": 90 * time.Second} {
		if d, err := time.ParseDuration(s[name]); err != nil || d < time.Second || d > limit {
			t.Errorf("%s=%s", name, s[name])
		}
	}
	if d, _ := time.ParseDuration(s["TimeoutStopSec"]); d <= time.Minute+2*daemon.ShutdownTimeout {
		t.Errorf("TimeoutStopSec=%v, but stopping may take a minute for running work and a little more than %v", d, daemon.ShutdownTimeout)
	}
}

// TestPoliciesAreInstalledForLuaVSAlone checks that the steps give other users no right to read passwords in
// policies.
func TestPoliciesAreInstalledForLuaVSAlone(t *testing.T) {
	text, err := os.ReadFile(hosttest.UnitFile)
	if err != nil {
		t.Fatal(err)
	}
	steps := regexp.MustCompile(`(?m)^#   install .*-m (\d+) (.*) .*/etc/luavs`).FindAllStringSubmatch(string(text), -1)
	if len(steps) != 2 {
		t.Errorf("%d steps for /etc/luavs, want 2", len(steps))
	}
	for _, step := range steps {
		if !strings.HasSuffix(step[1], "0") || !strings.HasPrefix(step[2], "-g luavs") {
			t.Errorf("others may read: %s", step[0])
		}
	}
	if mode := hosttest.Unit(t, "Service")["StateDirectoryMode"]; mode != "0700" {
		t.Errorf("StateDirectoryMode=%s", mode)
	}
}

// TestUnitClosesWhatLuaVSDoesNotNeed has systemd judge the unit, which must not be worse than
// docs/how-to/deploy.md says.
func TestUnitClosesWhatLuaVSDoesNotNeed(t *testing.T) {
	servertest.Installed(t, "systemd")
	exposure := regexp.MustCompile(`exposure (\d)\.(\d) of 10`).FindStringSubmatch(doctest.Snippet(t, "how-to/deploy.md", "unit-exposure"))
	if exposure == nil {
		t.Fatal("the page has no exposure")
	}
	out, err := exec.CommandContext(t.Context(), "systemd-analyze", "security", "--offline=yes", "--no-pager",
		"--threshold="+exposure[1]+exposure[2], hosttest.UnitFile).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
