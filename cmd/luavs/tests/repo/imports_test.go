package repo

import (
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

// mayImport has the top-level folders, and the others that each may import.
var mayImport = map[string][]string{
	"cmd":      {"luaapi", "engine", "checks", "ipvs", "internal"},
	"luaapi":   {"engine", "checks", "ipvs", "internal"},
	"engine":   {"checks", "ipvs", "internal"},
	"checks":   {"internal"},
	"ipvs":     {"internal"},
	"internal": nil,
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
	restyUsers := []string{"luavs/checks", "luavs/engine/pool/discovery", "luavs/engine/alert/notify", "luavs/luaapi"}
	return map[string][]string{
		"github.com/urfave/cli":           {"luavs/cmd/luavs/cli"},
		"github.com/yuin/gopher-lua":      {"luavs/luaapi", "luavs/cmd/luavs/simulate", "luavs/internal/testkit"},
		"layeh.com/gopher-luar":           {"luavs/luaapi"},
		"github.com/mdlayher/netlink":     {"luavs/ipvs", "luavs/engine/ha/vrrp", "luavs/cmd/luavs/doctor"},
		"github.com/hashicorp/serf":       {"luavs/engine/pool/discovery"},
		"github.com/hashicorp/memberlist": {"luavs/engine/ha/gossip"},
		"github.com/mdlayher/genetlink":   {"luavs/ipvs"},
		"github.com/miekg/dns":            {"luavs/internal/dns"},
		"github.com/fsnotify/fsnotify":    {"luavs/internal/files/filewatch"},
		"github.com/go-sql-driver/mysql":  {"luavs/checks/database"},
		"github.com/jackc/pgx":            {"luavs/checks/database"},
		"github.com/go-resty/resty":       restyUsers,
		"go.yaml.in/yaml":                 {"luavs/internal/files/textfile"},
		"github.com/robfig/cron":          {"luavs/luaapi"},
		"mvdan.cc/sh":                     {"luavs/luaapi/importer/ipvsadm"},
		"go.etcd.io/bbolt":                {"luavs/engine/store"},
		"go.etcd.io/etcd":                 {"luavs/engine/ha/etcdclient"},
		"go.uber.org/zap":                 {"luavs/engine/ha/etcdclient"},
		"google.golang.org/grpc":          {"luavs/engine/ha/etcdclient"},
		"google.golang.org/protobuf":      {"luavs/engine/ha/etcdclient", "luavs/checks"},
		"github.com/wneessen/go-mail":     {"luavs/engine/alert/notify"},
		"github.com/getkin/kin-openapi":   nil, // only in tests
		"github.com/jsimonetti/rtnetlink": {"luavs/engine/ha/vrrp", "luavs/cmd/luavs/doctor"},
	}
}

// isForTests reports whether a package serves only tests and benchmarks. It may then import what it tests.
func isForTests(pkg string) bool {
	isTestFolder := func(name string) bool { return name == "testkit" || name == "tests" || name == "bench" }
	return slices.ContainsFunc(strings.Split(pkg, "/"), isTestFolder)
}

// A folderImports has, for each child of one folder, the other children that it imports, and one import that shows it.
// The folder's own package counts as a child.
type folderImports map[string]map[string]string

// importsByFolder returns the imports between the children of each folder of the product.
func importsByFolder(imports map[string][]string) map[string]folderImports {
	all := map[string]folderImports{}
	for pkg, imported := range imports {
		for _, other := range imported {
			if _, isOurs := topFolder(other); !isOurs || isForTests(pkg) {
				continue
			}
			folder := pkg
			for !hasPrefix(other, []string{folder}) {
				folder = path.Dir(folder)
			}
			from, to := childOf(folder, pkg), childOf(folder, other)
			if all[folder] == nil {
				all[folder] = folderImports{}
			}
			if all[folder][from] == nil {
				all[folder][from] = map[string]string{}
			}
			all[folder][from][to] = pkg + " imports " + other
		}
	}
	return all
}

// childOf returns the child of a folder that contains a package, or the folder if that is the package.
func childOf(folder, pkg string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(pkg, folder), "/"), "/")
	return path.Join(folder, name)
}

// route returns the imports that lead from one child to another, or nil.
func (f folderImports) route(from, to string, seen map[string]bool) []string {
	seen[from] = true
	for next, example := range f[from] {
		if next == to {
			return []string{example}
		}
		if seen[next] {
			continue
		}
		if rest := f.route(next, to, seen); rest != nil {
			return append([]string{example}, rest...)
		}
	}
	return nil
}

// cycles describes each child of a folder that its own imports lead back to.
func cycles(imports map[string][]string) (all []string) {
	for _, children := range importsByFolder(imports) {
		for child := range children {
			if route := children.route(child, child, map[string]bool{}); route != nil {
				all = append(all, child+": "+strings.Join(route, ", and "))
			}
		}
	}
	return all
}

// The compiler forbids only cycles between packages. This rule keeps whole folders in layers, at every depth.
func TestTheChildrenOfEveryFolderImportOneWay(t *testing.T) {
	for _, cycle := range cycles(packages(t)) {
		t.Errorf("imports lead back to %s", cycle)
	}
}

func TestACycleBetweenFoldersIsFound(t *testing.T) {
	imports := map[string][]string{
		"luavs/engine/pool/roster":    {"luavs/engine/health/server"},
		"luavs/engine/health/monitor": {"luavs/engine/pool/override", "luavs/engine/health/server"},
	}
	if found := cycles(imports); len(found) != 2 {
		t.Errorf("got the cycles %q, want one for pool and one for health", found)
	}
}

func TestTheTopLevelFoldersKeepTheirOrder(t *testing.T) {
	for pkg, imports := range packages(t) {
		from, _ := topFolder(pkg)
		allowed, known := mayImport[from]
		if !known {
			t.Errorf("%s belongs below one of the existing top-level folders", pkg)
		}
		if isForTests(pkg) {
			continue
		}
		for _, imp := range imports {
			to, ours := topFolder(imp)
			if ours && to != from && !slices.Contains(allowed, to) {
				t.Errorf("%s must not import %s: imports point down", pkg, imp)
			}
			if ours && isForTests(imp) {
				t.Errorf("%s must not import %s: it is for tests", pkg, imp)
			}
		}
	}
}

// apart has packages that must not depend on certain others, even indirectly, although the order of folders allows it.
var apart = map[string][]string{
	// Policies make values of package model, and only the daemon and its simulations need the loop that runs them.
	"luavs/luaapi/policy": {"luavs/engine/control"},

	// What decides on problems and failover stands below what words the displays.
	"luavs/engine/control": {"luavs/engine/status/summary"},

	// The API and its clients need only the requests, and not the loop that carries them out.
	"luavs/cmd/luavs/api":       {"luavs/engine/control"},
	"luavs/cmd/luavs/await":     {"luavs/engine/control"},
	"luavs/cmd/luavs/dashboard": {"luavs/engine/control"},
	"luavs/cmd/luavs/roll":      {"luavs/engine/control"},
	"luavs/cmd/luavs/top":       {"luavs/engine/control"},

	// The vocabulary and the interpreter know nothing of a cluster.
	"luavs/engine/model":  {"luavs/engine/ha/cluster", "go.etcd.io/etcd/client/v3"},
	"luavs/luaapi/lua/vm": {"luavs/engine/model", "go.etcd.io/etcd/client/v3"},
}

func TestPackagesStayApart(t *testing.T) {
	for pkg, forbidden := range apart {
		out, err := exec.Command("go", "list", "-deps", pkg).Output()
		if err != nil {
			t.Fatalf("go list: %v", err)
		}
		for dependency := range strings.FieldsSeq(string(out)) {
			if slices.Contains(forbidden, dependency) {
				t.Errorf("%s must not depend on %s", pkg, dependency)
			}
		}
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
		if !isForTests(pkg) {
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
