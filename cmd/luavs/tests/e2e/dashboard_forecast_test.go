package e2e

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/rotation/drain"
	"luavs/internal/testkit/servertest"
)

// A forecastCase is a policy, and who gets its new clients in each situation. Besides its servers, it has one named
// broken, which responds to clients but fails its checks.
type forecastCase struct {
	name, settings, servers             string
	normal, withoutWeb1, closed, forced string

	// isFunction is true if only the policy function can know.
	isFunction bool

	// hasColleague is true if somebody else's command arrives while a dialog is open.
	hasColleague bool
}

const (
	threeServers = "web1 web2 web3"
	nobody       = ""

	// notForcible stands for the clients of a command that is refused.
	notForcible = "not forcible"
)

// In the settings, SPARE and SORRY are addresses.
var forecastCases = []forecastCase{
	{"plain", "", threeServers, threeServers, "web2 web3", nobody, "broken " + threeServers, false, false},
	{"shared", "", threeServers, threeServers, "web2 web3", nobody, "broken " + threeServers, false, true},
	{"quorum", "policy = policy.standard { quorum = 3 }", threeServers, threeServers, "web2 web3", nobody, "broken " + threeServers, false, false},
	{"backups", "policy = policy.standard { quorum = 3, backups = { SPARE } }", threeServers + " spare", threeServers, "spare", nobody, "broken " + threeServers, false, false},
	{"fallback", "policy = policy.standard { quorum = 3, sorry_server = SORRY }", threeServers, threeServers, "sorry", "sorry", "broken " + threeServers, false, false},
	{"open", "fail_open = true", "web1", "web1", "broken", nobody, "broken web1", false, false},
	{"keep", "keep = 1", "web1", "web1", nobody, nobody, "broken web1", false, false},
	{"primary", "policy = policy.primary { roles = false, failback = true }", "web1 web2", "web1", "web2", nobody, notForcible, true, false},
	{"function", "policy = function(vs) return { vs:up()[1], vs:up()[2] } end", threeServers, "web1 web2", "web2 web3", nobody, "web1 web2", true, false},
}

var serverNames = regexp.MustCompile(`web\d|spare|sorry|broken`)

// namesIn returns the names of the servers in a text, sorted.
func namesIn(text string) string {
	return strings.Join(slices.Sorted(slices.Values(serverNames.FindAllString(text, -1))), " ")
}

// startNamedServers returns the addresses of web servers that respond with their names.
func startNamedServers(t *testing.T) map[string]string {
	addrs := map[string]string{}
	for _, name := range strings.Fields(threeServers + " spare sorry broken") {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if name == "broken" && r.URL.Path == "/health" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			io.WriteString(w, name)
		}))
		t.Cleanup(server.Close)
		addrs[name] = server.Listener.Addr().String()
	}
	return addrs
}

func (c forecastCase) declaration(vip string, addrs map[string]string) string {
	text := fmt.Sprintf(`virtual_server %q { name = %q, scheduler = "rr",
		check = check.http { path = "/health", every = "1s", timeout = "1m", rise = 1, fall = 1 },`, vip, c.name)
	for _, name := range strings.Fields(c.servers + " broken") {
		text += fmt.Sprintf(" real_server %q { name = %q },", addrs[name], name)
	}
	quoted := strings.NewReplacer("SPARE", `"`+addrs["spare"]+`"`, "SORRY", `"`+addrs["sorry"]+`"`)
	return text + quoted.Replace(c.settings) + " }\n"
}

func TestDashboardForecastsWhatClientsGet(t *testing.T) {
	servertest.Installed(t, "chromium")
	addrs, vips, policy := startNamedServers(t), map[string]string{}, ""
	for _, c := range forecastCases {
		vips[c.name] = servertest.Port(t).String()
		policy += c.declaration(vips[c.name], addrs)
	}
	daemon, _, _ := startProxy(t, writeTemp(t, policy), len(strings.Fields(threeServers)), "--dashboard", servertest.Port(t).String())
	b := newBrowser(t)
	b.openDashboard(daemon, api.Key{Name: "maria"})

	for _, c := range forecastCases {
		t.Run(c.name, func(t *testing.T) {
			b.t = t
			site := &forecastSite{browser: b, forecastCase: c, daemon: daemon, vip: vips[c.name]}
			b.eval(fmt.Sprintf(`location.hash = "service=tcp+%s"`, site.vip))
			b.showsTexts(".bar h2 b", c.name)
			b.showsTexts(fmt.Sprintf(`[data-key=%q] .state`, addrs["broken"]), "down")
			site.awaitClients(c.normal)

			for _, verb := range []string{request.DoDrain, request.DoMaintenance} {
				site.openFor("takeOut", addrs["web1"])
				b.toggle(fmt.Sprintf("[name=do][value=%s]", verb))
				site.compare(request.Command{Do: verb, Server: "web1"}, c.withoutWeb1)
				site.openFor("resume", addrs["web1"])
				site.colleagueActs(request.Command{Do: verb, Server: "web1", For: "3h"}, "(first) on web1")
				site.compare(request.Command{Do: request.DoResume, Server: "web1"}, c.normal)
			}
			b.enter(`[aria-label="Close `+c.name+`"]`, "")
			site.colleagueActs(request.Command{Do: request.DoClose, For: "3h", Keep: "0"}, "replaces the closure by")
			site.compare(request.Command{Do: request.DoClose}, c.closed)
			b.enter(`[aria-label="Reopen `+c.name+`"]`, "")
			site.colleagueActs(request.Command{Do: request.DoClose, For: "3h", Keep: "0"}, "(first) on all servers, which lasts until")
			site.compare(request.Command{Do: request.DoReopen}, c.normal)

			b.toggle(fmt.Sprintf(`[data-select=%q]`, addrs["broken"]))
			b.enter("#selection [data-command=force]", "")
			site.compare(request.Command{Do: request.DoForce, Server: "broken", For: "1h"}, c.forced)
			if c.forced != notForcible {
				site.openFor("resume", addrs["broken"])
				b.shows("order", "otherwise down: status 503")
				site.colleagueActs(request.Command{Do: request.DoForce, Server: "broken", For: "3h"}, "(first) on broken")
				site.compare(request.Command{Do: request.DoResume, Server: "broken"}, c.normal)
			}
		})
	}
	if len(b.console) > 0 {
		t.Error(b.console)
	}
}

// A forecastSite is one virtual server, with an operator in a browser and real clients.
type forecastSite struct {
	*browser
	forecastCase
	daemon *api.Client
	vip    string

	// open has a connection to each server that gets new clients.
	open map[string]*keptConnection
}

func (s *forecastSite) openFor(command, addr string) {
	s.t.Helper()
	s.enter(fmt.Sprintf(`[data-command=%s][data-server=%q]`, command, addr), "")
}

// colleagueActs gives a command after the open dialog has shown its forecast, which must then show a text.
func (s *forecastSite) colleagueActs(o request.Command, text string) {
	s.t.Helper()
	if !s.hasColleague {
		return
	}
	s.forecast()
	o.Service, o.Why = s.name, "first"
	mustOrder(s.t, s.daemon, o)
	s.acceptChange(text)
	if o.Do == request.DoClose {
		s.awaitClients(s.closed)
	}
}

// compare reads the forecast in the open dialog of an order, confirms it, and compares it with what clients then get.
func (s *forecastSite) compare(o request.Command, want string) {
	s.t.Helper()
	o.Service = s.name
	takesLast := s.name == "keep" && want == nobody
	mustBeRefused := takesLast || want == notForcible
	if isRefused := strings.Contains(s.forecast(), "would refuse"); isRefused != mustBeRefused {
		s.t.Fatalf("%s: the forecast is %q", o.Do, s.forecast())
	}
	if mustBeRefused {
		_, err := s.daemon.Command(s.t.Context(), o)
		// The advice differs, because a dialog has no flags.
		refusal, _, _ := strings.Cut(strings.TrimPrefix(s.forecast(), "LuaVS would refuse this: "), "; ")
		if err == nil || !strings.Contains(err.Error(), refusal) {
			s.t.Fatalf("%s: the forecast is %q, but the daemon says: %v", o.Do, refusal, err)
		}
		if want == notForcible {
			s.enter("[data-action=cancel]", "")
			return
		}
		s.toggle("[name=override]")
	}

	forecast := s.forecast()
	s.checkNewClients(o, forecast, want)
	isAsked := s.eval(`!document.querySelector(".sure").hidden`)
	if isUnserved := slices.Contains([]string{nobody, "sorry", "broken"}, want); isAsked != isUnserved {
		s.t.Errorf("%s: clients get %q, and a confirmation is asked for: %v", o.Do, want, isAsked)
	}
	before, began := s.open, time.Now()
	s.confirm("test")
	s.awaitClients(want)
	for name, connection := range before {
		s.checkConnection(o, forecast, name, connection, began)
	}
}

func (s *forecastSite) checkNewClients(o request.Command, forecast, want string) {
	s.t.Helper()
	sentence, _, _ := strings.Cut(forecast, "\n")
	isRight := strings.HasPrefix(sentence, "New clients") && namesIn(sentence) == want
	if s.isFunction {
		isRight = strings.HasPrefix(sentence, "Only the policy function")
	}
	// Of these policies, only the plain one is well without web1.
	isWell := !s.isFunction && (want == s.normal || s.settings == "" && want == s.withoutWeb1)
	hasTick := s.eval(`Boolean(document.querySelector('#order use[href="#up"]'))`)
	if !isRight || hasTick != isWell {
		s.t.Errorf("%s: clients get %q, but the forecast is %q, with a tick: %v", o.Do, want, forecast, hasTick)
	}
}

// checkConnection compares the forecast with what has become of a connection from before the order.
func (s *forecastSite) checkConnection(o request.Command, forecast, server string, connection *keptConnection, began time.Time) {
	s.t.Helper()
	defer connection.Close()
	sentence := regexp.MustCompile(`Open connections .*` + server + `.*`).FindString(forecast)
	if strings.Contains(sentence, "cut immediately") {
		servertest.Await(s.t, func() error {
			return servertest.Want(connection.ask() == "", "%s: the connection to %s works, in spite of %q", o.Do, server, sentence)
		})
		return
	}
	isCut := connection.ask() != server
	isUnknown := s.isFunction && sentence == ""
	hasExpired := strings.Contains(sentence, "cut within") && time.Since(began) >= drain.GraceTime
	if isCut && !isUnknown && !hasExpired {
		s.t.Errorf("%s: the connection to %s was cut, but the forecast is %q", o.Do, server, forecast)
	}
}

// awaitClients waits until new clients reach exactly these servers, and keeps a connection to each.
func (s *forecastSite) awaitClients(want string) {
	s.t.Helper()
	const clients = 8 // two rounds of the largest pool
	s.open = nil
	servertest.Await(s.t, func() error {
		for _, connection := range s.open {
			connection.Close()
		}
		s.open = map[string]*keptConnection{}
		for range clients {
			connection, err := net.Dial("tcp", s.vip)
			if err != nil {
				continue
			}
			s.t.Cleanup(func() { connection.Close() })
			kept := &keptConnection{connection, bufio.NewReader(connection)}
			if name := kept.ask(); name != "" && s.open[name] == nil {
				s.open[name] = kept
			} else {
				connection.Close()
			}
		}
		got := strings.Join(slices.Sorted(maps.Keys(s.open)), " ")
		return servertest.Want(got == want, "new clients get %q, want %q", got, want)
	})
}

// A keptConnection is that of a client with keep-alive.
type keptConnection struct {
	net.Conn
	replies *bufio.Reader
}

// ask returns the name of the server, or "" if the connection has been cut.
func (c *keptConnection) ask() string {
	c.SetDeadline(time.Now().Add(servertest.Patience))
	io.WriteString(c, "GET / HTTP/1.1\r\nHost: shop\r\n\r\n")
	response, err := http.ReadResponse(c.replies, nil)
	if err != nil {
		return ""
	}
	name, _ := io.ReadAll(response.Body)
	return string(name)
}
