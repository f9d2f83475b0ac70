package compat

import (
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// recordExamples puts the Lua examples of the documentation into one archive, and
// the file that they read beside it.
func recordExamples(t *testing.T, path string) {
	var all txtar.Archive
	add := func(kind, name string, examples ...string) {
		for i, text := range examples {
			all.Files = append(all.Files, txtar.File{Name: fmt.Sprintf("%s/%s-%d.lua", kind, name, i+1), Data: []byte(text)})
		}
	}
	for _, page := range doctest.Pages() {
		name := strings.TrimSuffix(filepath.Base(page), ".md")
		examples := doctest.Policies(doctest.Page(t, page))
		switch name {
		case "testing": // it shows tests, which are not policies
		case "kernel-level": // its scripts build on each other
			add("script", name, strings.Join(examples, "\n"))
		default:
			add("policy", name, examples...)
		}
	}
	for _, file := range []string{"web.csv", "sorry.html"} {
		write(t, filepath.Join(filepath.Dir(path), file), read(t, root+"/luaapi/policy/testdata/docs/"+file))
	}
	write(t, path, string(txtar.Format(&all)))
}

// The examples of the last release's manual load, and its scripts run.
func TestExamplesOfTheDocs(t *testing.T) {
	path := interfaceFile("examples.txtar")
	if *recording {
		recordExamples(t, path)
	}
	all, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// Examples name CA files and a secret that a policy reads while it loads.
	roots := filepath.Join(t.TempDir(), "ca.crt")
	write(t, roots, string(checktest.NewAuthority(t).Certificate()))
	withRoots := strings.NewReplacer("/etc/luavs/ca.crt", roots, "/etc/luavs/kubernetes-ca.crt", roots, "/etc/luavs/pair.secret", roots)
	for _, file := range all.Files {
		t.Run(file.Name, func(t *testing.T) {
			if strings.HasPrefix(file.Name, "script/") {
				if err := policy.Exec(t.Context(), file.Name, file.Data, policy.Options{Kernel: ipvs.NewMemory(), Log: quiet}); err != nil {
					t.Error(err)
				}
				return
			}
			loads(t, interfaceFile("policy.lua"), withRoots.Replace(string(file.Data)))
		})
	}
}

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// loads loads a policy that may do everything.
func loads(t *testing.T, path, text string) {
	allow := host.Permissions{Programs: host.Programs{Allowed: true}, Folders: []string{"/"}, Env: []string{"SITE"}, Routes: true}
	allow.AnySocket = true
	allow.Networks = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")}
	// A policy must declare something; some examples only show a function, or a handler for servers.
	p, err := policy.Load(t.Context(), path, []byte(text+"\nevery('1h', function() end)"), policy.Options{Allow: allow, Log: quiet})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

// Every name that a policy could use is known to the definitions that editors read.
func TestLuaNames(t *testing.T) {
	dir := t.TempDir()
	run(t, "lib", "--stubs", dir)
	stubs, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var present []string
	for _, stub := range stubs {
		present = append(present, luaNames(read(t, filepath.Join(dir, stub.Name())))...)
	}
	slices.Sort(present)
	stillThere(t, interfaceFile("lua.txt"), slices.Compact(present))
}

var stubLine = regexp.MustCompile(`^(?:---@class ([\w.]+)|---@field (\S+?)\??\s|function ([\w.:]+)|(?:---@type .*\n)?([\w.]+) = )`)

// luaNames returns the functions, variables, classes and their fields of a file of
// definitions.
func luaNames(stub string) (all []string) {
	class := ""
	for line := range strings.Lines(stub) {
		m := stubLine.FindStringSubmatch(line)
		switch {
		case m == nil:
		case m[1] != "":
			class = m[1]
			all = append(all, class)
		case m[2] != "":
			all = append(all, class+" "+m[2])
		default:
			all = append(all, m[3]+m[4])
		}
	}
	return all
}
