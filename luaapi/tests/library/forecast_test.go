package library_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/policytest"
)

// forecastSite is a virtual server for IPVS with further settings. The address of webN is 192.168.0.N:80.
const forecastSite = `local site = virtual_server "10.0.0.1:80" { name = "shop", observe = false, %s
  check = check.lua { every = "1s", rise = 1, fall = 1, function(rs) return health[rs.addr] ~= false, "status 503", "status" end },
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "web3" } }
function renew() site:find("web1"):drain { why = "backup", duration = "1h" } end`

// commandIn reads a command of the site from words such as "drain web1 web2 for=1h".
func commandIn(words string) request.Command {
	fields := strings.Fields(words)
	c := request.Command{Do: fields[0], Service: "shop", Why: "test"}
	for _, word := range fields[1:] {
		switch name, value, _ := strings.Cut(word, "="); name {
		case "for":
			c.For = value
		case "deadline":
			c.Deadline = value
		case "owner":
			c.Owner = value
		case "to":
			c.Weight = new(int(value[0] - '0'))
			c.Server, c.Servers = c.Servers[0], nil
		default:
			c.Servers = append(c.Servers, name)
		}
	}
	return c
}

// takeSteps takes steps that are separated by commas. Each is a command, "fail N", "pass N" or "renew".
func takeSteps(l *policytest.Live, by, steps string) {
	l.Helper()
	for step := range strings.SplitSeq(steps, ", ") {
		switch verb, n, _ := strings.Cut(step, " "); verb {
		case "":
		case "fail", "pass":
			l.RunLua(fmt.Sprintf(`health["192.168.0.%s:80"] = %v`, n, verb == "pass"))
		case "renew":
			l.RunLua("renew()")
		default:
			l.Submit(commandIn(step).From(by))
		}
		l.Advance(3 * time.Second)
	}
}

func forecastOf(l *policytest.Live, words string) (f request.Forecast, text string) {
	l.Helper()
	f, err := l.Engine.Forecast(l.Context(), commandIn(words).From("maria"))
	if err != nil {
		l.Fatal(err)
	}
	text = f.Refusal
	for _, e := range f.Effects {
		text += e.Text + "\n"
	}
	return f, text
}

const (
	withBackup   = `policy = policy.standard { backups = { "192.168.0.3:80" } },`
	withPrimary  = `policy = policy.primary { roles = false },`
	withRoles    = `policy = policy.primary {},`
	withQuorum   = `policy = function(vs) return vs:find("web1").weight > 0 and vs:up() or {}, { keep_weight = 3 } end,`
	withOnlyOne  = `policy = { selects_one = true, decide = function(vs) return { vs:find("web1") } end },`
	withFunction = `policy = function(vs) return { vs:find("web1") } end,`
	withSorry    = `policy = policy.standard { sorry_server = "192.168.0.9:80" },`
	forcedWeb1   = "fail 1, force web1 for=1h"
)

func TestACommandIsRefusedIfAndOnlyIfItWouldDoSomethingElse(t *testing.T) {
	const applied = ""
	for _, c := range []struct{ settings, before, command, meanwhile, refusedWith string }{
		{"", forcedWeb1, "resume web1", "drain web2 web3", "will be refused"},
		{"", "force web1 for=1h", "resume web1", "fail 1", "2 of 3 servers: web2, web3"},
		{"", "close", "reopen", "fail 1, fail 2, fail 3", "will be refused"},
		{withBackup, "drain web1", "resume web1", "fail 2", "1 of 3 servers: web1"},
		{"", "drain web1", "resume web1", "drain web1 for=3h", "ends the drain by alice (test)"},
		{"", "close", "reopen", "close for=3h", "ends the closure by alice (test) on all servers, which lasts until"},
		{"", "", "close for=10m", "close for=3h", "replaces the closure by alice"},
		{"", "close for=1h", "close for=2h", "close for=3h", "replaces the closure by alice"},
		{"", "", "drain web1", "force web1 for=1h", "ends the force by alice"},
		{"", "", "close", "force web1 for=1h", "ends the force by alice"},
		{"", forcedWeb1, "force web1 for=2h", "force web1 for=3h", "replaces the force by alice"},
		{"", "", "weight web1 to=2", "weight web1 to=5", "replaces the weight 5 by alice"},
		{"", "", "drain web1", "drain web1 owner=ansible deadline=1h", "will be cut within"},
		{withPrimary, "", "drain web1", "drain web2", "Only the policy function"},
		{withPrimary, "", "drain web2", "fail 3", "Only the policy function"},
		{"", "", "drain web1", "drain web2", "1 of 3 servers: web3"},
		{"", "", "weight web1 to=0", "fail 2", "1 of 3 servers: web3"},

		{"", "drain web1", "resume web1", "drain web3", applied},
		{"", "drain web1", "resume web1", "fail 3", applied},
		{"", "drain web1, fail 2", "resume web1", "pass 2, fail 1", applied},
		{withPrimary, "drain web1", "resume web1", "fail 3", applied},
		{"", "close", "reopen", "maintenance web1, fail 2", applied},
		{withSorry, "close, fail 1", "reopen", "pass 1, fail 2", applied},
		{"", "", "close", "drain web1", applied},
		{"", "", "close deadline=5m", "drain web1", applied},
		{withPrimary, "", "close", "drain web1", applied},
		{"", "drain web1 deadline=8s", "drain web1 deadline=1h", ", , ", applied},
		{"", "drain web1 for=1h deadline=1h", "resume web1", "", applied},
		{"", "", "drain web1", "weight web2 to=5", applied},
		{"", "", "drain web1", "fail 2, pass 2", applied},
		{"", "renew", "resume web1", "renew", applied},
		{withBackup, "", "drain web1", "drain web3", applied},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(forecastSite, c.settings), func(l *policytest.Live) {
				l.Advance(3 * time.Second)
				// Without a client, a drain would end before its deadline.
				if strings.Contains(c.before+c.meanwhile, "deadline") {
					l.Kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 1, 0)
				}
				l.Kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(3), 1, 0)
				takeSteps(l, "maria", c.before)
				shown, shownText := forecastOf(l, c.command)

				takeSteps(l, "alice", c.meanwhile)
				current, text := forecastOf(l, c.command)

				isApplied := current.Matches(shown.Fingerprint)
				if isApplied != (c.refusedWith == applied) || !strings.Contains(text, c.refusedWith) || shown.Refusal != "" {
					l.Errorf("applied: %v\nshown: %s\nat the click: %s", isApplied, shownText, text)
				}
			})
		})
	}
}

// clientsInTable names the destinations that have a weight in the IPVS table.
func clientsInTable(l *policytest.Live) string {
	table, _ := l.Kernel.Table()
	var names []string
	for _, d := range table[0].Destinations {
		switch {
		case d.Weight == 0:
		case d.Addr == ipvstest.RIP(9):
			names = append(names, "sorry")
		default:
			names = append(names, fmt.Sprint("web", d.Addr.Addr().As4()[3]))
		}
	}
	return strings.Join(names, " ")
}

func TestAForecastNamesWhatTheTableGetsAndAsksOnlyIfNoClientIsServed(t *testing.T) {
	destinations := regexp.MustCompile(`web\d|sorry`)
	for _, c := range []struct {
		settings, before, command, want string
		isAtRisk                        bool
	}{
		{"", "", "drain web1 web2", "web3", false},
		{"", "", "weight web1 to=0", "web2 web3", false},
		{"", "drain web2 web3", "weight web1 to=0", "", true},
		{"", "drain web2 web3, weight web1 to=0", "weight web1 to=5", "web1", false},
		{withBackup, "drain web2, weight web1 to=0", "weight web1 to=1", "web1", false},
		{"", "fail 1, fail 2, fail 3", "force web1 for=1h", "web1", false},
		{"keep = 1,", "fail 2, fail 3, " + forcedWeb1, "resume web1", "", true},
		{"fail_open = true,", "fail 1, fail 2, fail 3", "drain web1 web2", "web3", true},
		{"policy = policy.standard { quorum = 3 },", "", "drain web1", "web2 web3", false},
		{withBackup, "drain web1", "drain web2", "web3", false},
		{withBackup, "drain web1, fail 3", "drain web2", "", true},
		{withPrimary, "", "drain web1", "web2", false},
		{withPrimary, "fail 2, fail 3", "drain web1", "", true},
		{withFunction, "", "drain web1", "", true},
		{withQuorum, "", "weight web1 to=0", "", true},
		{withOnlyOne, "", "drain web1", "", true},
		{withRoles, "", "drain web1", "web2", true},
		{withFunction, "", "drain web2", "web1", false},
		{withFunction, "drain web1", "resume web1", "web1", false},
		{withSorry, "", "close", "sorry", true},
		{withSorry, "fail 1", "maintenance web2 web3", "sorry", true},
		{withSorry, "close", "reopen", "web1 web2 web3", false},
		{withSorry, "close, fail 1, fail 2, fail 3", "reopen", "sorry", true},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(forecastSite, c.settings), func(l *policytest.Live) {
				l.Advance(3 * time.Second)
				takeSteps(l, "maria", c.before)
				f, text := forecastOf(l, c.command)

				takeSteps(l, "maria", c.command)

				l.Expect("the table", clientsInTable(l), c.want)
				clients, _, _ := strings.Cut(text, "\n")
				if !slices.Contains([]string{withPrimary, withRoles, withFunction, withOnlyOne, withQuorum}, c.settings) {
					l.Expect("the forecast", strings.Join(destinations.FindAllString(clients, -1), " "), c.want)
				}
				isFalseAlarm := !c.isAtRisk && strings.Contains(text, "last healthy")
				if (f.AtRisk == "shop") != c.isAtRisk || isFalseAlarm {
					l.Errorf("%q is at risk, and the forecast is: %s", f.AtRisk, text)
				}
			})
		})
	}
}

func TestAnAmendmentChangesOnlyWhatItNames(t *testing.T) {
	policytest.WithActivePolicy(t, fmt.Sprintf(forecastSite, ""), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		takeSteps(l, "alice", "drain web1 for=3h owner=ansible, maintenance web2")
		before := l.PolicyStatus().Services[0].Servers
		c := request.Command{Do: request.DoDrain, Servers: []string{"web1", "web2"}, Deadline: "10m"}.From("maria")
		c.Amends = &request.Amendment{Owners: []model.Owner{model.OwnerOperator, model.OwnerOperator.Named("ansible")}}

		changed, err := l.Engine.Command(l.Context(), c)

		if err != nil || changed[0].Warning != "" {
			l.Fatalf("got %+v, %v", changed, err)
		}
		for i, srv := range l.PolicyStatus().Services[0].Servers[:2] {
			want := *before[i].AdminState
			want.Until = time.Now().Add(10 * time.Minute)
			l.Expect(srv.Name, fmt.Sprint(srv.AdminStates()), fmt.Sprintf("[%v]", want))
		}
		c.Servers = append(c.Servers, "web3")
		_, err = l.Engine.Command(l.Context(), c)
		l.ExpectIn("the error", fmt.Sprint(err), "(web3) still has")

		takeSteps(l, "alice", "drain web2 owner=ansible")
		c.Servers, c.For, c.Amends.For = []string{"web2"}, "5h", true
		_, err = l.Engine.Command(l.Context(), c)
		l.ExpectIn("the error for two owners", fmt.Sprint(err), "choose one drain or maintenance")

		c.Amends.Owners = []model.Owner{model.OwnerOperator}
		_, err = l.Engine.Command(l.Context(), c)
		l.Expect("the error for one owner", fmt.Sprint(err), "<nil>")
		for _, m := range l.PolicyStatus().Services[0].Servers[1].AdminStates() {
			if m.Expires.IsZero() == (m.Owner == model.OwnerOperator) {
				l.Errorf("that of %s expires at %v", m.Owner, m.Expires)
			}
		}
	})
}

func TestEachStateOfAServerHasItsOwnTime(t *testing.T) {
	const declaration = `virtual_server "10.0.0.1:80" { name = "shop", check = check.ttl { ttl = "1h", initial = "up" },
  real_server "192.168.0.1:80" { name = "web1" }, real_server "192.168.0.2:80" { name = "web2" } }`
	for _, step := range []string{"degraded", "force web1 for=1h", "weight web1 to=0"} {
		policytest.WithActivePolicy(t, declaration, func(l *policytest.Live) {
			l.Engine.Report(l.Context(), request.Report{Server: "web1", Outcome: "pass"})
			l.Advance(3 * time.Minute)
			began := time.Now()

			if step == "degraded" {
				l.Engine.Report(l.Context(), request.Report{Server: "web1", Outcome: step})
				l.Advance(3 * time.Second)
				l.Engine.Report(l.Context(), request.Report{Server: "web1", Outcome: step})
			} else {
				takeSteps(l, "maria", step)
			}

			l.Expect(step, fmt.Sprint(l.PolicyStatus().Services[0].Servers[0].StateSince().Sub(began)), "0s")
		})
	}
}
