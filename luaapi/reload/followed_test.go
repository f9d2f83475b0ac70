package reload

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// An inventory serves a document for data.follow. Two documents are special.
type inventory struct {
	url      string
	document atomic.Value
}

const (
	// unavailable makes an inventory respond with status 503.
	unavailable = ""

	// firstPage is served with a link to a further page.
	firstPage = `{"on page 1": [2, 1]}`
)

// newInventory returns an inventory that only a testbed of [inventory.followedBy] can reach.
func newInventory(document string) *inventory {
	inv := &inventory{url: "http://127.0.0.1:1"}
	inv.set(document)
	return inv
}

func (inv *inventory) set(document string) { inv.document.Store(document) }

func (inv *inventory) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	document := inv.document.Load()
	switch document {
	case unavailable:
		w.WriteHeader(http.StatusServiceUnavailable)
	case firstPage:
		w.Header().Set("Link", `</2>; rel="next"`)
	}
	fmt.Fprint(w, document)
}

func (inv *inventory) RoundTrip(request *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	inv.ServeHTTP(recorder, request)
	response := recorder.Result()
	response.Request = request
	return response, nil
}

// followedBy returns a setup for virtual time, whose HTTP requests reach the inventory. Its policy is web.lua.
func (inv *inventory) followedBy(policy string) setup {
	return setup{files: files{"web.lua": policy}, configure: inv.connect}
}

func (inv *inventory) connect(s *Set) {
	s.options.Mocks.HTTP = inv
	s.options.Mocks.Simulate = func(c config.Config) config.Config { return c }
}

// policy follows documents such as {"a": [1, 5]}: the service 10.0.0.1:80, with a server of weight 5.
func (inv *inventory) policy(moreFields string) string {
	return fmt.Sprintf(`data.follow "sites" { url = %q, every = "1s", networks = "10.0.0.0/25", %s
		each = function(site)
			local vip = "10.0.0." .. site[1] .. ":80"
			virtual_server(vip) { drain = 0, real_server "192.168.0.1:80" { weight = site[2] } }
		end }`, inv.url, moreFields)
}

// awaitStaleData waits until the data-stale problems of web.lua contain a text, or until there are none if it is empty.
func (b *testbed) awaitStaleData(want string) {
	b.t.Helper()
	b.await(func() error {
		problems := b.active("web.lua").Config().Problems()
		got := strings.Join(problem.EvidenceOf(problems, problem.DataStale), "\n")
		return servertest.Want(mentions(got, want), "the problems with data are %q, want %q", got, want)
	})
}

func TestFollowedDataComesFromARealServer(t *testing.T) {
	inv := newInventory(`{"a": [1, 5]}`)
	server := httptest.NewServer(inv)
	t.Cleanup(server.Close)
	inv.url = server.URL

	b := oneFile.with(files{"web.lua": inv.policy("")}).run(t)

	b.awaitTable("1=5")
}

func TestFollowedDataDeclaresVirtualServers(t *testing.T) {
	inv := newInventory(`{"a": [1, 1], "b": [2, 1], "c": [3, 1]}`)
	inv.followedBy(inv.policy("")).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1 3=1")

		inv.set(`{"a": [1, "heavy"], "b": [2, 7], "d": [200, 1]}`)
		b.awaitTable("1=1 2=7")
		b.awaitStaleData(`item "a" keeps its last good version`)
		b.awaitStaleData(`item "d" is skipped`)

		inv.set(`{"e": [5, 1]}`)
		b.awaitStaleData(`2 virtual servers would be removed together, and max_remove is 1; keeping "a", "b"`)
		b.reload()
		b.awaitTable("1=1 2=7 5=1")

		b.write("web.lua", edit(inv.policy(""), "drain", "drian"))
		b.awaitProblems("is in use and would no longer be valid")
		b.awaitTable("1=1 2=7 5=1")

		b.write("web.lua", inv.policy("max_remove = 2,"))
		b.awaitTable("5=1")
		b.awaitStaleData("")
	})
}

func TestUnusableDocumentsChangeNothing(t *testing.T) {
	for document, problem := range map[string]string{
		unavailable: "status 503",
		firstPage:   "several pages",
		"{}":        "is empty",
		"null":      "neither a list nor an object",
		`{"b": [2`:  "not JSON",
	} {
		t.Run(problem, func(t *testing.T) {
			inv := newInventory(`{"a": [1, 1]}`)
			inv.followedBy(inv.policy("")).simulate(t, func(t *testing.T, b *testbed) {
				b.awaitTable("1=1")

				inv.set(document)

				b.awaitStaleData(problem)
				b.reload()
				b.awaitTable("1=1")
			})
		})
	}
}

func TestFollowedDataSurvivesARebootWithoutItsOrigin(t *testing.T) {
	inv := newInventory(`{"a": [1, 1], "b": [2, 1]}`)
	s := inv.followedBy(inv.policy(""))
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1")
		inv.set(`{"a": [1, "heavy"], "b": [2, 2]}`)
		b.awaitTable("1=1 2=2")
		b.awaitStaleData("keeps its last good version")
		inv.set(unavailable)

		for _, text := range []string{inv.policy(""), inv.policy("max_remove = 3,"), syntaxError} {
			b.stop()
			b.write("web.lua", text)
			b.reboot()

			b.awaitTable("1=1 2=2")
		}
	})
}

func TestFollowedDataSurvivesARenameWithoutItsOrigin(t *testing.T) {
	for name, rename := range map[string]func(*testbed){
		"while the daemon runs": func(b *testbed) {
			b.rename("web.lua", "new.lua")
			b.reload()
		},
		"while it is stopped": func(b *testbed) {
			b.stop()
			b.rename("web.lua", "new.lua")
			b.reboot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inv := newInventory(`{"a": [1, 1], "b": [2, 1]}`)
			s := inv.followedBy(inv.policy(""))
			s.savesState = true
			s.simulate(t, func(t *testing.T, b *testbed) {
				b.awaitTable("1=1 2=1")
				inv.set(unavailable)

				rename(b)

				b.expectTableAfter(time.Minute, "1=1 2=1")
			})
		})
	}
}

func TestFollowedDataMovesToAnotherFile(t *testing.T) {
	inv := newInventory("")
	for name, move := range map[string]func(*testbed){
		"to a file of its own": func(b *testbed) {
			b.writeAll(files{"web.lua": service(8, 1), "new.lua": inv.policy("")})
		},
		"to a file that exists": func(b *testbed) {
			b.writeAll(files{"web.lua": service(8, 1), "other.lua": service(9, 1) + inv.policy("")})
		},
		"from a file that is deleted": func(b *testbed) {
			b.remove("web.lua")
			b.writeAll(files{"other.lua": service(8, 1) + service(9, 1), "new.lua": inv.policy("")})
		},
		"while the daemon is stopped": func(b *testbed) {
			b.stop()
			b.writeAll(files{"web.lua": service(8, 1), "new.lua": inv.policy("")})
			b.reboot()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inv.set(`{"a": [1, 1], "b": [2, 1]}`)
			s := inv.followedBy(service(8, 1) + inv.policy("")).with(files{"other.lua": service(9, 1)})
			s.savesState = true
			s.simulate(t, func(t *testing.T, b *testbed) {
				b.awaitTable("1=1 2=1 8=1 9=1")
				inv.set(unavailable)

				move(b)

				b.expectTableAfter(time.Minute, "1=1 2=1 8=1 9=1")
				inv.set(`{"a": [1, 3], "b": [2, 1]}`)
				b.awaitTable("1=3 2=1 8=1 9=1")
			})
		})
	}
}

func TestTwoFilesFollowDifferentDataUnderOneName(t *testing.T) {
	inv := newInventory(`{"a": [1, 1]}`)
	inv.followedBy(inv.policy("")).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1")
		inv.set(unavailable)

		b.write("new.lua", inv.policy(""))
		b.reload()

		expect(t, "whether the new file awaits its data", b.active("new.lua").src.followed.Pending(), true)
	})
}

func TestFollowedDataAwaitsARenamedFileThatLoadsSlowly(t *testing.T) {
	inv := newInventory(`{"a": [3, 1]}`)
	s := withSlowLoads.with(files{"web.lua": takes(2*time.Second) + inv.policy("")})
	s.configure = inv.connect
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1 3=1")
		inv.set(unavailable)
		b.stop()
		b.rename("web.lua", "new.lua")

		b.start()

		b.expectTableAfter(time.Minute, "1=1 2=1 3=1")
	})
}

func TestAPolicyWithoutAValueKeepsItsServices(t *testing.T) {
	inv := newInventory(`{"a": [1, 1], "b": [2, 1]}`)
	s := inv.followedBy(inv.policy("")).with(files{"other.lua": service(8, 1) + service(9, 1)})
	s.savesState = true
	s.simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=1 2=1 8=1 9=1")
		b.stopWithoutSavedVersion("web.lua")
		inv.set(unavailable)
		b.write("other.lua", service(8, 1))

		b.start()

		b.awaitStaleData("status 503")
		b.awaitNoProblems()
		b.reload()
		b.awaitTable("1=1 2=1 8=1")

		inv.set(`{"a": [1, 3]}`)
		b.awaitTable("1=3 8=1")
	})
}

func TestAValueThatBreaksThePolicyIsNotUsed(t *testing.T) {
	inv := newInventory(`[2]`)
	weights := fmt.Sprintf(`local weights = data.follow "weights" { watch = function(publish)
		while true do publish(try(http.get %q):json()) sleep "200ms" end
	end } or { 1 } `, inv.url)
	inv.followedBy(weights+serviceWithWeight(1, "weights[1]")).simulate(t, func(t *testing.T, b *testbed) {
		b.awaitTable("1=2")

		inv.set(`["heavy"]`)
		b.awaitProblems("weight")
		b.awaitTable("1=2")

		inv.set(`[2]`)
		b.awaitNoProblems()

		inv.set(`[3]`)
		b.awaitTable("1=3")
	})
}
