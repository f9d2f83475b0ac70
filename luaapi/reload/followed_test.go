package reload

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/engine/model"
	"luavs/engine/state"
)

// An inventory serves a document. Without one, it responds with status 503.
type inventory struct {
	url      string
	document atomic.Value
}

func newInventory(t *testing.T, document string) *inventory {
	inv := &inventory{}
	inv.set(document)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		text := inv.document.Load().(string)
		if text == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		if page, paged := strings.CutPrefix(text, "paged "); paged {
			w.Header().Set("Link", `</2>; rel="next"`)
			text = page
		}
		fmt.Fprint(w, text)
	}))
	t.Cleanup(server.Close)
	inv.url = server.URL
	return inv
}

func (inv *inventory) set(document string) { inv.document.Store(document) }

// policy follows documents such as {"a": [1, 5]}: the service 10.0.0.1:80, with a server of weight 5.
func (inv *inventory) policy(more string) string {
	return fmt.Sprintf(`data.follow "sites" { url = %q, every = "1s", networks = "10.0.0.0/25", %s
		each = function(site)
			virtual_server("10.0.0." .. site[1] .. ":80") { drain = 0, real_server "192.168.0.1:80" { weight = site[2] } }
		end }`, inv.url, more)
}

// failure waits until the data-stale problems of web.lua contain a text; for "", until there are none.
func (d *testbed) failure(text string) {
	d.t.Helper()
	d.wait("the failure "+text, func() (got string, ok bool) {
		d.inRun(func(context.Context) error {
			all := d.set.active[filepath.Join(d.dir, "web.lua")].Config().Problems()
			got = strings.Join(model.EvidenceOf(all, model.ProblemDataStale), "\n")
			return nil
		})
		return got, strings.Contains(got, text) && (got == "") == (text == "")
	})
}

// stays fails unless the table is as wanted once a running reload has ended.
func (d *testbed) stays(want string) {
	d.t.Helper()
	must(d.t, d.set.Reload(d.t.Context()))
	d.holds(want)
}

func TestFollowedDataDeclaresVirtualServers(t *testing.T) {
	t.Parallel()
	inv := newInventory(t, `{"a": [1, 1], "b": [2, 1], "c": [3, 1]}`)
	d := newTestbed(t, map[string]string{"web.lua": inv.policy("")}, "web.lua")
	d.holds("1=1 2=1 3=1")

	inv.set(`{"a": [1, "heavy"], "b": [2, 7], "d": [200, 1]}`)
	d.holds("1=1 2=7")
	d.failure(`item "a" keeps its last good version`)
	d.failure(`item "d" is skipped`)

	inv.set(`{"e": [5, 1]}`)
	d.failure(`2 virtual servers would be removed together, and max_remove is 1; keeping "a", "b"`)
	d.stays("1=1 2=7 5=1")

	d.write("web.lua", strings.Replace(inv.policy(""), "drain", "drian", 1))
	d.problem(`is in use and would no longer be valid`)
	d.holds("1=1 2=7 5=1")

	d.write("web.lua", inv.policy("max_remove = 2,"))
	d.holds("5=1")
	d.failure("")
}

func TestUnusableDocumentsChangeNothing(t *testing.T) {
	t.Parallel()
	for document, problem := range map[string]string{
		"": "status 503", "{}": "is empty", "null": "neither a list nor an object", `{"b": [2`: "not JSON", `paged {"b": [2, 1]}`: "several pages",
	} {
		t.Run(problem, func(t *testing.T) {
			t.Parallel()
			inv := newInventory(t, `{"a": [1, 1]}`)
			d := newTestbed(t, map[string]string{"web.lua": inv.policy("")}, "web.lua")
			d.holds("1=1")
			inv.set(document)
			d.failure(problem)
			d.stays("1=1")
		})
	}
}

// Tests that read saved policies are not parallel: a process has one key, which each store replaces.
func TestFollowedDataSurvivesARebootWithoutItsOrigin(t *testing.T) {
	inv := newInventory(t, `{"a": [1, 1], "b": [2, 1]}`)
	d := newSavingTestbed(t, map[string]string{"web.lua": inv.policy("")}, "web.lua")
	d.holds("1=1 2=1")
	inv.set(`{"a": [1, "heavy"], "b": [2, 2]}`)
	d.holds("1=1 2=2")
	d.failure("keeps its last good version")
	inv.set("")
	for _, text := range []string{inv.policy(""), inv.policy("max_remove = 3,"), "x ="} {
		d.end()
		d.write("web.lua", text)
		d.reboot()
		d.holds("1=1 2=2")
	}
}

func TestAPolicyWithoutAValueKeepsItsServices(t *testing.T) {
	inv := newInventory(t, `{"a": [1, 1], "b": [2, 1]}`)
	d := newSavingTestbed(t, map[string]string{"web.lua": inv.policy(""), "other.lua": service(8, 1) + service(9, 1)}, "web.lua", "other.lua")
	d.holds("1=1 2=1 8=1 9=1")
	d.end()
	inv.set("")
	store, err := state.Open(d.state, d.set.log)
	must(t, err)
	must(t, store.KeepVersion(filepath.Join(d.dir, "web.lua"), nil))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	store.Run(ctx) // writes it

	d.write("other.lua", service(8, 1))
	must(t, d.start())
	d.failure("status 503")
	d.problem("")
	d.stays("1=1 2=1 8=1")
	inv.set(`{"a": [1, 3]}`)
	d.holds("1=3 8=1")
}

func TestAValueThatBreaksThePolicyIsNotUsed(t *testing.T) {
	t.Parallel()
	inv := newInventory(t, `[2]`)
	d := newTestbed(t, map[string]string{"web.lua": fmt.Sprintf(`
		local weights = data.follow "weights" { watch = function(publish)
			while true do publish(try(http.get %q):json()) sleep "20ms" end
		end } or { 1 }
		virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { weight = weights[1] } }`, inv.url)}, "web.lua")
	d.holds("1=2")
	inv.set(`["heavy"]`)
	d.problem("weight")
	d.holds("1=2")
	inv.set(`[2]`)
	d.problem("")
	inv.set(`[3]`)
	d.holds("1=3")
}
