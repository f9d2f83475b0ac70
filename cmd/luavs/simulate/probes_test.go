package simulate

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/checklib"
)

// runWithCheck runs a test of a policy whose server "a" has one check.
func runWithCheck(t *testing.T, check, steps string) {
	t.Helper()
	file := fromDocs(t, `test("a check", function(t) t:load "web.lua" t:wait "30s" `+steps+` end)`)
	policy := fmt.Sprintf(`virtual_server "10.0.0.1:80" { check = %s, real_server "192.168.0.1:80" { name = "a" } }`, check)
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "web.lua"), []byte(policy), 0o644); err != nil {
		t.Fatal(err)
	}
	if r := runFile(t, file)[0]; r.Err != nil {
		t.Errorf("%s: %s", check, r.Report(false))
	}
}

func TestEachKindOfCheckIsSimulated(t *testing.T) {
	for _, kind := range checklib.Kinds(&host.Host{}) {
		runWithCheck(t, kind.Usage, `assert(t:server("a").state == "up")`)
	}
}

func TestACheckWithoutASimulationFailsTheTest(t *testing.T) {
	d := &process{director: newSite(t.Context(), "").directors[0], alive: t.Context()}
	d.simulateServer(model.Server{Checks: []model.Check{{ID: "mqtt port=1883", Probe: check.Func(nil)}}}, nil)
	if !d.excuse("the check mqtt port=1883 has no simulation") {
		t.Errorf("the faults are %q", d.faults)
	}
}

func TestDatabaseChecksJudgeTheReply(t *testing.T) {
	for _, kind := range []string{"mysql", "postgresql"} {
		check := "check." + kind + ` { user = "health", query = "select 1", tls = true }`
		for reply, state := range map[string]string{`text = "1"`: "up", `text = "0"`: "down", `expires = 0`: "down"} {
			runWithCheck(t, check, fmt.Sprintf(`local a = t:server "a" a:answers { %s } t:wait "30s" assert(a.state == %q)`, reply, state))
		}
	}
}
