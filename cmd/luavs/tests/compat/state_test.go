package compat

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
)

// A state folder opens whole: each service, server, mark, drain and value.
func TestStateOpensWhole(t *testing.T) {
	eachSite(t, "state", func(t *testing.T, dir string) {
		folder := copiedState(t, dir)
		withStore(t, folder, func(s *store.Store) {
			recorded := read(t, filepath.Join(dir, "recalled.json"))
			if diff := cmp.Diff(decoded(t, recorded), decoded(t, recalled(t, s)), ignoreDerived); diff != "" {
				t.Errorf("-recorded +present:\n%s", diff)
			}
			if value, _ := s.Values("site.lua").Get("weight"); string(value) != "7" {
				t.Errorf("the policy kept weight = 7, got %q", value)
			}
		})
	})
}

// The daemon goes on where that of the release ended.
func TestTheDaemonGoesOn(t *testing.T) {
	eachSite(t, "state", func(t *testing.T, dir string) {
		d := start(t, dir, copiedState(t, dir))
		d.untilComplete()
		servers := d.servers()
		if s := servers["127.0.0.1:80"]; s.State != model.StateDown {
			t.Errorf("the server that was down is %v", s.State)
		}
		if s := servers["127.0.0.2:80"]; s.AdminState == nil || s.AdminState.Why != "new kernel" {
			t.Errorf("the drained server has the mark %+v", s.AdminState)
		}
		if s := servers["127.0.0.3:80"]; s.AdminState == nil || s.AdminState.Why != "new disk" {
			t.Errorf("the maintained server has the mark %+v", s.AdminState)
		}
		if s := servers["127.0.0.4:80"]; s.Weight != 7 {
			t.Errorf("the server whose weight was stored has %d, want 7", s.Weight)
		}
	})
}

// After an upgrade the daemon saves the policy too: a mistake in it at the next start costs nothing.
func TestTheDaemonSavesThePolicy(t *testing.T) {
	eachSite(t, "state", func(t *testing.T, dir string) {
		policies, folder := t.TempDir(), copiedState(t, dir)
		for _, text := range []string{read(t, filepath.Join(dir, "site.lua")), "half a"} {
			write(t, filepath.Join(policies, "site.lua"), text)
			d := start(t, policies, folder)
			d.until(`"name": "added"`)
			d.until(`"why": "new disk"`)
			d.stop()
		}
	})
}

// Since 0.2.0 the state also has the sealed text of the policy, the journal, yields and the keys of the dashboard.
func TestVersionsAndRecordsAreUsed(t *testing.T) {
	eachSite(t, "dashboard-key.txt", func(t *testing.T, dir string) {
		policies := t.TempDir()
		write(t, filepath.Join(policies, "site.lua"), "half a")
		dashboard := servertest.Port(t).String()
		d := start(t, policies, copiedState(t, dir), "--dashboard", dashboard)
		d.untilComplete()
		d.until(`"why": "new rack"`)
		events := d.run("events")
		for _, text := range []string{"new kernel", "new disk", "by-hand", "joined"} {
			if !strings.Contains(events, text) {
				t.Errorf("the journal has lost %q:\n%s", text, events)
			}
		}
		key := readLines(t, filepath.Join(dir, "dashboard-key.txt"))[0]
		status, _, err := apiRequest{addr: dashboard, method: http.MethodGet, path: "/v1/outlook", key: key}.send()
		if status != http.StatusOK {
			t.Errorf("the dashboard answers the saved key with status %d, %v", status, err)
		}
	})
}

// Since 0.3.0 the state also has owners, expiries, tags and the keys of the API.
func TestOwnersTagsAndAPIKeysAreUsed(t *testing.T) {
	eachSite(t, "api-key.txt", func(t *testing.T, dir string) {
		policies := t.TempDir()
		// The added server must come from the state, not from the policy.
		write(t, filepath.Join(policies, "site.lua"), strings.Replace(read(t, filepath.Join(dir, "site.lua")), "app:add(", "-- app:add(", 1))
		api := servertest.Port(t).String()
		d := start(t, policies, copiedState(t, dir), "--api", api)
		d.untilComplete()
		d.until(`"rack": "b"`)
		key := readLines(t, filepath.Join(dir, "api-key.txt"))[0]
		order := apiRequest{addr: api, method: http.MethodPost, path: "/v1/order", key: key, body: `{"do": "weight", "server": "down", "weight": 2}`}
		if status, reply, err := order.send(); status != http.StatusOK {
			t.Errorf("the API responds to the saved key with status %d, %v: %s", status, err, reply)
		}
		others := d.servers()["127.0.0.3:80"].OtherAdminStates
		if len(others) != 1 || others[0].Owner != "operator backup" || others[0].Expires.IsZero() {
			t.Errorf("the drain of the second owner, which expires, has become %+v", others)
		}
	})
}

// Since 0.4.0 the state also has open problems and the grace of a mark. TestStateOpensWhole covers its standby,
// because a daemon on an empty table does not trust saved health.
func TestProblemsAndGraceAreUsed(t *testing.T) {
	eachSite(t, "problems.json", func(t *testing.T, dir string) {
		var recorded []problem.Problem
		err := json.Unmarshal([]byte(read(t, filepath.Join(dir, "problems.json"))), &recorded)
		if err != nil {
			t.Fatal(err)
		}

		d := start(t, dir, copiedState(t, dir))
		d.untilComplete()

		for _, p := range recorded {
			d.untilProblem(p)
		}
		if adminState := d.servers()["127.0.0.2:80"].AdminState; adminState.Grace != 5*time.Minute {
			t.Errorf("the drain with a grace of 5 minutes has become %+v", adminState)
		}
	})
}

// Since 0.6.0 the state also has records of commands, with the sessions of a drain and the expiry of a weight.
func TestRecordsOfCommandsAreUsed(t *testing.T) {
	dir := filepath.Join("testdata", "94792879")
	d := start(t, dir, copiedState(t, dir))
	d.untilComplete()

	servers := d.servers()

	if adminState := servers["127.0.0.2:80"].AdminState; !adminState.Sessions {
		t.Errorf("the drain that keeps sessions has become %+v", adminState)
	}
	weight := servers["192.0.2.1:80"].WeightOverride
	if weight == nil || weight.Why != "new CPU" || weight.Expires.IsZero() {
		t.Errorf("the weight that expires has become %+v", weight)
	}
}

// Since 0.7.0 the state also has warnings of interrupted work.
func TestWarningsOfInterruptedWorkAreUsed(t *testing.T) {
	dir := filepath.Join("testdata", "0177c81d")
	d := start(t, dir, copiedState(t, dir))
	d.untilPrints("archive.*interrupted")

	dismissed := d.run("jobs", "--dismiss")

	if !strings.Contains(dismissed, "archive") {
		t.Errorf("want the saved warning about the job archive dismissed, got %q", dismissed)
	}
}

// Since 0.8.0 the state also has the runs that have set marks, and the identities of declarations.
func TestRunsAndIdentitiesAreUsed(t *testing.T) {
	dir := filepath.Join("testdata", "b05724b2")
	policies := t.TempDir()
	// By position alone, this job would inherit the history of the other one with its schedule.
	edited := `every("8760h", function() store.delete "stock" end)` + "\n" + read(t, filepath.Join(dir, "site.lua"))
	write(t, filepath.Join(policies, "site.lua"), edited)

	d := start(t, policies, copiedState(t, dir))

	d.until(string(problem.ServerLeftOut))
	servertest.Await(t, prints(unnamedJob(edited)+` .*\bok\b`, "jobs", "--listen", d.socket))
}

// untilProblem waits until the daemon has a problem that belongs to no virtual server, with the same start time.
func (d *runningDaemon) untilProblem(want problem.Problem) {
	d.t.Helper()
	servertest.Await(d.t, func() error {
		open := d.status().Open
		found := slices.ContainsFunc(open, func(p problem.Problem) bool { return p.Key() == want.Key() && p.Since.Equal(want.Since) })
		return servertest.Want(found, "want %+v among the problems %+v", want, open)
	})
}

// ignoreDerived ignores the commands and owners that the migration adds to the state of releases that saved none.
var ignoreDerived = cmp.FilterPath(func(path cmp.Path) bool {
	index, isKey := path.Last().(cmp.MapIndex)
	recorded, _ := path.Last().Values()
	return isKey && !recorded.IsValid() && slices.Contains([]string{"commands", "owner"}, index.Key().String())
}, cmp.Ignore())

func decoded(t *testing.T, text string) (value any) {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		t.Fatal(err)
	}
	return value
}

// recalled returns what a store knows of services, as JSON.
func recalled(t *testing.T, s *store.Store) string {
	all := map[string]*model.SavedService{}
	for key, k := range s.Recall() {
		all[key.String()] = k
	}
	text, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text) + "\n"
}

func withStore(t *testing.T, folder string, use func(*store.Store)) {
	t.Helper()
	s, err := store.Open(folder, quiet)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- s.Run(ctx) }()
	use(s)
	cancel()
	if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
}

// copiedState returns a copy of the state directory of a release.
func copiedState(t *testing.T, dir string) string {
	to := filepath.Join(t.TempDir(), "state")
	if err := os.CopyFS(to, os.DirFS(filepath.Join(dir, "state"))); err != nil {
		t.Fatal(err)
	}
	// Whatever the umask is: the daemon distrusts a file that others can write.
	if err := os.Chmod(filepath.Join(to, "state.db"), 0o600); err != nil {
		t.Fatal(err)
	}
	return to
}
