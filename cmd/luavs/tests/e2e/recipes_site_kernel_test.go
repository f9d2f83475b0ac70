//go:build kernel

package e2e

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/engine/status"
	"luavs/internal/testkit/doctest"
)

// A recipe is the text of a policy that the README, the manual or an example shows.
type recipe string

func readShown(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func recipeOfExample(t *testing.T, name string) recipe {
	t.Helper()
	return recipe(readShown(t, "examples/"+name+"/policy.lua"))
}

// recipeOnPage returns the first Lua block of a page that contains a word.
func recipeOnPage(t *testing.T, page, word string) recipe {
	t.Helper()
	for _, block := range doctest.Blocks(readShown(t, page), "lua") {
		if strings.Contains(block, word) {
			return recipe(block)
		}
	}
	t.Fatalf("%s has no policy with %s", page, word)
	return ""
}

// with applies pairs of old and new text. Each old text must exist, so that a story notices when its page changes.
func (r recipe) with(t *testing.T, edits ...string) recipe {
	t.Helper()
	for i := 0; i < len(edits); i += 2 {
		if !strings.Contains(string(r), edits[i]) {
			t.Fatalf("the policy lacks %s:\n%s", edits[i], r)
		}
	}
	return recipe(strings.NewReplacer(edits...).Replace(string(r)))
}

// distantCron returns a daily cron expression that is next due in half a day. It replaces the schedule of a job or
// window in a test that runs in real time, so that the result does not depend on the time of day.
func distantCron() string {
	later := time.Now().Add(12 * time.Hour)
	return fmt.Sprintf("%d %d * * *", later.Minute(), later.Hour())
}

// A recipeSite has the addresses that the manual uses: the VIP 10.0.0.1, Prometheus at 10.0.0.7, and the servers of
// recipeServers, which share one host.
type recipeSite struct {
	*pair
	clients *recipeClients
	pages   sync.Map // the body of a response, by host name and path, such as "web1/stats"
	failing sync.Map // has the names of the servers that respond with 503
}

var recipeServers = map[string]string{
	"web1": "192.168.0.1", "web2": "192.168.0.2", "web3": "192.168.0.3", "web4": "192.168.0.4", "sorry": "192.168.0.9",
}

// onBothDataPlanes runs a story on a new site for each data plane.
func onBothDataPlanes(t *testing.T, story func(*recipeSite)) {
	t.Run("IPVS", func(t *testing.T) {
		s := newRecipeSite(t)
		for _, d := range s.lb {
			// The package sets the second of these.
			s.sh("ip netns exec %s sysctl -qw net.ipv4.ip_forward=1 net.ipv4.vs.expire_nodest_conn=1", d.name)
		}
		story(s)
	})
	t.Run("proxy", func(t *testing.T) { story(newRecipeSite(t, "--dataplane", "proxy", "--proxy-vips")) })
}

func newRecipeSite(t *testing.T, flags ...string) *recipeSite {
	s := &recipeSite{pair: newPair(t, "10.0.0.1")}
	s.clients = newRecipeClients(s.lab)
	s.segment("inner", "eth1", map[string]string{"lb1": "192.168.0.251/24", "lb2": "192.168.0.252/24", "farm": "192.168.0.250/24"})
	commands := "route add default via 192.168.0.254"
	for _, ip := range recipeServers {
		commands += "\naddr add " + ip + "/24 dev eth1"
	}
	s.ip("-n farm", "%s", commands)
	for name := range recipeServers {
		s.startWeb(name)
	}
	for _, d := range s.lb {
		d.runFlags = append([]string{"--allow-exec", "--exec-user", "root"}, flags...)
	}
	return s
}

// runAlone runs a recipe on one director.
func (s *recipeSite) runAlone(r recipe) *director {
	s.ip("-n lb1", "addr add 10.0.0.1/32 dev eth0\naddr add 192.168.0.254/24 dev eth1")
	s.deploy(r, s.lb[0])
	return s.lb[0]
}

// runOnPair runs a recipe on two directors that share their commands.
func (s *recipeSite) runOnPair(r recipe) (master, backup *director) {
	const failover = `
local peers = { "10.0.0.2", "10.0.0.3" }
vrrp "web" { interface = "eth0", id = 51, peers = peers, addresses = { "10.0.0.1", { "192.168.0.254/24", interface = "eth1" } } }
share { peers = peers, secret_file = "/etc/luavs/pair.secret" }`
	s.deploy(r+recipe(s.withSecret(failover)), s.lb[:]...)
	return s.roles()
}

// deploy starts directors. In place of ssh, they run a program that records its arguments.
func (s *recipeSite) deploy(r recipe, directors ...*director) {
	ssh := s.program("ssh", `echo "$@" >>"$0.log"`)
	s.policy("web.lua", strings.ReplaceAll(string(r), `"ssh"`, `"`+ssh+`"`))
	for _, d := range directors {
		d.startLuaVS()
		eventually(s.t, "each server has been checked", func() bool {
			return !slices.ContainsFunc(d.luavs.services(), func(vs status.ServiceStatus) bool { return !vs.Settled })
		})
	}
	s.clients.awaitService()
}

// expectSSH compares the arguments of all calls of ssh so far, one call on each line.
func (s *recipeSite) expectSSH(want string) {
	s.t.Helper()
	got, _ := os.ReadFile(s.dir + "/ssh.log") // It does not exist before the first call.
	if strings.TrimSpace(string(got)) != want {
		s.t.Fatalf("ssh was called with %q, want %q", got, want)
	}
}

func (s *recipeSite) listen(host, addr string) (at net.Listener) {
	var err error
	failed := s.threadsOf(host)(func() { at, err = net.Listen("tcp", addr) })
	err = cmp.Or(failed, err)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { at.Close() })
	return at
}

// serve responds with the pages of a name, and with the name itself for any other path.
func (s *recipeSite) serve(name string, at net.Listener) {
	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, isFailing := s.failing.Load(name); isFailing {
			http.Error(w, "error of "+name, http.StatusServiceUnavailable)
			return
		}
		page, _ := s.pages.LoadOrStore(name+r.URL.Path, name)
		fmt.Fprint(w, page)
	})}
	s.servers[name] = srv
	s.t.Cleanup(func() { srv.Close() })
	go srv.Serve(at)
}

func (s *recipeSite) startWeb(name string) {
	s.pages.Store(name+"/status", `{"workers": 8}`)
	s.serve(name, s.listen("farm", recipeServers[name]+":80"))
}

// fail makes web servers respond with 503 until they are repaired. Their connections stay open.
func (s *recipeSite) fail(names ...string) {
	for _, name := range names {
		s.failing.Store(name, true)
	}
}

func (s *recipeSite) repair(names ...string) {
	for _, name := range names {
		s.failing.Delete(name)
	}
}

// hang replaces a web server with a socket that nobody reads, until that is closed.
func (s *recipeSite) hang(name string) io.Closer {
	s.stop(name)
	return s.listen("farm", recipeServers[name]+":80")
}

// startAgents lets each server report its full capacity.
func (s *recipeSite) startAgents() {
	at := s.listen("farm", ":9707")
	go func() {
		for {
			c, err := at.Accept()
			if err != nil {
				return
			}
			fmt.Fprintln(c, "100%")
			c.Close()
		}
	}()
}

func (s *recipeSite) startPrometheus(values ...float64) {
	s.setSamples(values...)
	s.ip("-n client", "addr add 10.0.0.7/24 dev eth0")
	s.serve("prometheus", s.listen("client", "10.0.0.7:9090"))
}

// setSamples sets the result of every query to one value for each of web1, web2 and so on.
func (s *recipeSite) setSamples(values ...float64) {
	var samples []string
	for i, value := range values {
		samples = append(samples, fmt.Sprintf(`{"metric": {"instance": "192.168.0.%d:9100"}, "value": [0, "%g"]}`, i+1, value))
	}
	const response = `{"status": "success", "data": {"resultType": "vector", "result": [%s]}}`
	s.pages.Store("prometheus/api/v1/query", fmt.Sprintf(response, strings.Join(samples, ",")))
}
