//go:build !race

package simulate

import (
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/importer"
)

func wantNoFaultInImport(t *testing.T, path string) {
	t.Helper()
	policy, err := importer.Import([]string{path}, importer.Options{})
	if err != nil {
		t.Fatal(err)
	}
	wantNoFault(t, policyWithTests(t, "imported", policy.Text(), ""))
}

// Each of these backends keeps a healthy server at weight 0 that has had clients before.
func TestFaultSearchAcceptsTheIdleServersOfAnImportedBackend(t *testing.T) {
	const backend = "listen db|mode tcp|bind 10.0.0.1:5432|server a 192.168.0.1:5432 check|server b 192.168.0.2:5432 check"
	for name, rest := range map[string]string{
		"stick":      " backup|stick-table type ip size 1|stick on dst",
		"use-server": "|use-server a if { nbsrv(judge) ge 1 }|backend judge|server c 192.168.0.3:80 check",
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "haproxy.cfg")
			checktest.Write(t, path, []byte(strings.ReplaceAll(backend+rest, "|", "\n")))
			wantNoFaultInImport(t, path)
		})
	}
}

func TestFaultSearchAcceptsAFormerPrimaryAtWeightZero(t *testing.T) {
	const primary = `policy = policy.primary { roles = false, on_down = "zero" },`
	wantNoFault(t, policyWithTests(t, "web", strings.Replace(faultySite, `name = "web",`, primary, 1), ""))
}

func TestExtendedImportedSamplesHaveNoFaults(t *testing.T) {
	servertest.Extended(t)
	policies, err := filepath.Glob("../../../luaapi/importer/testdata/*.lua")
	if len(policies) == 0 {
		t.Fatalf("found no sample: %v", err)
	}
	for _, policy := range policies {
		t.Run(filepath.Base(policy), func(t *testing.T) { wantNoFaultInImport(t, strings.TrimSuffix(policy, ".lua")) })
	}
}
