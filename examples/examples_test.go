// Package examples holds policies to start from. Its tests load each, compare
// what it would do on an empty kernel with its plan.golden, and play the
// quickstart through. The ones that need a network are run in the lab of
// cmd/luavs.
package examples

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/control"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/internal/testkit/checktest"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

var update = flag.Bool("update", false, "write the golden plans anew")

// A plan leaves out the servers of a maintenance window that is active, so the plans are made in virtual time. That
// always begins on a Saturday at 00:00 UTC, and an example's window must avoid that moment in every time zone.
func TestPlansAreAsInTheirGoldenFiles(t *testing.T) {
	for _, file := range policyFiles(t) {
		t.Run(filepath.Dir(file), func(t *testing.T) {
			golden := filepath.Join(filepath.Dir(file), "plan.golden")
			var got string
			synctest.Test(t, func(t *testing.T) { got = planOf(t, file) })
			if *update {
				if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Errorf("the plan differs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestEachSettingHasAnEffect(t *testing.T) {
	sysctls := hostcheck.Sysctls{ExpireFlows: true, ExpireTemplates: true}
	for _, file := range policyFiles(t) {
		for _, s := range loadExample(t, file).Config().Services {
			for _, text := range control.IneffectiveSettings(&s, sysctls, nil, false) {
				t.Errorf("%s: %s: %s", file, s.Name, text)
			}
		}
	}
}

func policyFiles(t *testing.T) []string {
	files, err := filepath.Glob("*/policy.lua")
	if err != nil || len(files) < 4 {
		t.Fatalf("found %v: %v", files, err)
	}
	return files
}

func loadExample(t *testing.T, file string) *reload.Policy {
	t.Helper()
	loaded, err := reload.Load(t.Context(), []string{withSecret(t, file)}, policy.Options{
		Allow: host.Permissions{
			Programs: host.Programs{Allowed: true},
			Folders:  []string{"/proc/sys/net/ipv4"},
			Sockets:  []string{"/run/docker.sock"},
			Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")},
		},
		Kernel: ipvs.NewMemory(), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { loaded[0].Close(context.Background()) })
	return loaded[0]
}

// withSecret returns a copy of an example in which the secret of a pair is a file that exists.
func withSecret(t *testing.T, file string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Dir(file))); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	secret, policy := filepath.Join(dir, "pair.secret"), filepath.Join(dir, "policy.lua")
	checktest.Write(t, secret, []byte(strings.Repeat("s", 32)))
	checktest.Write(t, policy, []byte(strings.ReplaceAll(string(text), "/etc/luavs/pair.secret", secret)))
	return policy
}

// withoutHint is a policy function that fails the test if it gets a hint.
type withoutHint struct {
	model.Decider
	t *testing.T
}

func (w withoutHint) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	d, err := w.Decider.Decide(ctx, v)
	if d.Hint != "" {
		w.t.Errorf("%s: %s", v.Name, d.Hint)
	}
	return d, err
}

// planOf returns the steps of a policy on an empty kernel with all servers up.
func planOf(t *testing.T, file string) string {
	t.Helper()
	config := loadExample(t, file).Config()
	for i, s := range config.Services {
		if s.Decider != nil {
			config.Services[i].Decider = withoutHint{s.Decider, t}
		}
	}
	steps, err := control.Previewer{}.Preview(t.Context(), config, nil)
	if err != nil {
		t.Fatal(err)
	}
	steps = append(datapath.PreviewPaths(nil, datapath.DefaultFWMarks, config), steps...)
	var b strings.Builder
	for _, s := range steps {
		b.WriteString(s.String() + "\n")
	}
	return b.String()
}

func TestEachExampleHasItsLineInTheList(t *testing.T) {
	list, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	folders, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range folders {
		if f.IsDir() && !strings.Contains(string(list), "| ["+f.Name()+"]("+f.Name()+"/") {
			t.Errorf("README.md does not list %s", f.Name())
		}
	}
	for _, part := range strings.Split(string(list), "](")[1:] {
		link, _, _ := strings.Cut(part, ")")
		if _, err := os.Stat(link); errors.Is(err, os.ErrNotExist) {
			t.Errorf("README.md names %s, which is not there", link)
		}
	}
}
