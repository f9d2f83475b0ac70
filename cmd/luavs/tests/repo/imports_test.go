package repo

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// mayImport has the top-level folders, and the others that each may import.
var mayImport = map[string][]string{
	"cmd":      {"luaapi", "engine", "checks", "ipvs"},
	"luaapi":   {"engine", "checks", "ipvs"},
	"engine":   {"checks", "ipvs"},
	"checks":   nil,
	"ipvs":     nil,
	"docs":     nil,
	"examples": nil,
}

// topFolder returns the top-level folder of a package, and whether the package belongs to LuaVS.
func topFolder(pkg string) (folder string, ours bool) {
	path, ours := strings.CutPrefix(pkg, "luavs/")
	folder, _, _ = strings.Cut(path, "/")
	return folder, ours
}

// fences returns, for modules of third parties, which packages may import them.
func fences() map[string][]string {
	return map[string][]string{
		"github.com/urfave/cli":           {"luavs/cmd/luavs/cli"},
		"github.com/yuin/gopher-lua":      {"luavs/luaapi"},
		"layeh.com/gopher-luar":           {"luavs/luaapi"},
		"github.com/mdlayher/netlink":     {"luavs/ipvs", "luavs/engine/ha/vrrp", "luavs/cmd/luavs/doctor"},
		"github.com/hashicorp/serf":       {"luavs/engine/pool/discovery"},
		"github.com/hashicorp/memberlist": {"luavs/engine/ha/gossip"},
		"github.com/mdlayher/genetlink":   {"luavs/ipvs"},
		"github.com/miekg/dns":            {"luavs/internal/dns"},
		"github.com/fsnotify/fsnotify":    {"luavs/internal/files/filewatch"},
		"github.com/go-sql-driver/mysql":  {"luavs/checks/database"},
		"github.com/jackc/pgx":            {"luavs/checks/database"},
		"github.com/go-resty/resty":       {"luavs/checks", "luavs/engine/pool/discovery", "luavs/luaapi"},
		"go.yaml.in/yaml":                 {"luavs/internal/files/textfile"},
		"github.com/robfig/cron":          {"luavs/luaapi"},
		"mvdan.cc/sh":                     {"luavs/luaapi/importer/ipvsadm"},
		"go.etcd.io/bbolt":                {"luavs/engine/store"},
		"go.etcd.io/etcd":                 {"luavs/engine/ha/etcd"},
		"go.uber.org/zap":                 {"luavs/engine/ha/etcd"},
		"google.golang.org/grpc":          {"luavs/engine/ha/etcd"},
		"google.golang.org/protobuf":      {"luavs/engine/ha/etcd", "luavs/checks"},
		"github.com/wneessen/go-mail":     {"luavs/luaapi/modules/notify"},
		"github.com/getkin/kin-openapi":   nil, // only in tests
		"github.com/jsimonetti/rtnetlink": {"luavs/engine/ha/vrrp", "luavs/cmd/luavs/doctor"},
	}
}

// testOnly are packages that only tests import. They may import the packages that they test.
var testOnly = []string{
	"luavs/checks/bench",
	"luavs/internal/testkit/checktest",
	"luavs/internal/testkit/servertest",
	"luavs/internal/testkit/servertest",
	"luavs/internal/testkit/hosttest",
	"luavs/internal/testkit/registrytest",
	"luavs/cmd/luavs/tests/compat",
	"luavs/docs",
	"luavs/internal/testkit/servertest",
	"luavs/internal/testkit/etcdtest",
	"luavs/internal/testkit/ipvstest",
	"luavs/examples",
	"luavs/internal/testkit/ipvstest",
	"luavs/internal/testkit/fieldtest",
	"luavs/internal/testkit/policytest",
	"luavs/internal/testkit/recorded",
	"luavs/internal/testkit/luatest",
	"luavs/internal/testkit/luatest",
}

func TestImportsPointDown(t *testing.T) {
	for pkg, imports := range packages(t) {
		from, _ := topFolder(pkg)
		allowed, known := mayImport[from]
		if !known {
			t.Errorf("%s belongs below one of the existing top-level folders", pkg)
		}
		if hasPrefix(pkg, testOnly) {
			continue
		}
		for _, imp := range imports {
			if to, ours := topFolder(imp); ours && to != from && !slices.Contains(allowed, to) {
				t.Errorf("%s must not import %s: imports point down", pkg, imp)
			}
			if hasPrefix(imp, testOnly) {
				t.Errorf("%s must not import %s: it is for tests", pkg, imp)
			}
		}
	}
}

// Policies make values of package model, and only the daemon and its simulations need the engine that runs them.
func TestPoliciesDoNotDependOnTheEngine(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "luavs/luaapi").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	if slices.Contains(strings.Fields(string(out)), "luavs/engine") {
		t.Error("luavs/luaapi must not depend on luavs/engine")
	}
}

func TestOthersModulesStayBehindTheirFences(t *testing.T) {
	for pkg, imports := range packages(t) {
		for _, imp := range imports {
			for module, allowed := range fences() {
				if hasPrefix(imp, []string{module}) && !hasPrefix(pkg, allowed) {
					t.Errorf("%s must not import %s: only %v may", pkg, imp, allowed)
				}
			}
		}
	}
}

// TestChosenModulesAreUsed keeps the modules that LuaVS was decided to be built on: a faster start or a smaller
// program is no reason to replace one.
func TestChosenModulesAreUsed(t *testing.T) {
	var used []string
	for pkg, imports := range packages(t) {
		if !hasPrefix(pkg, testOnly) {
			used = append(used, imports...)
		}
	}
	for _, module := range []string{
		"github.com/yuin/gopher-lua",
		"layeh.com/gopher-luar",
		"github.com/mdlayher/genetlink",
		"github.com/go-resty/resty/v2",
		"github.com/robfig/cron/v3",
	} {
		if !slices.Contains(used, module) {
			t.Errorf("the program does not use %s, on which it is built", module)
		}
	}
}

func hasPrefix(path string, prefixes []string) bool {
	for _, p := range prefixes {
		if path == p || strings.HasPrefix(path, p+"/") {
			return true
		}
	}
	return false
}

// packages returns the imports of each package, without those of its tests.
func packages(t *testing.T) map[string][]string {
	t.Helper()
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, "luavs/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	found := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		found[words[0]] = words[1:]
	}
	if len(found) < len(mayImport) {
		t.Fatalf("go list found %d packages only", len(found))
	}
	return found
}
