package simulate

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

const oneServer = `virtual_server "10.0.0.1:80" { name = "web", check = check.tcp {}, real_server "192.168.0.1:80" { name = "a" } }` + "\n"

func TestARestartDoesNotRepeatAProblem(t *testing.T) {
	runStory(t, oneServer+`on("problem", function(ev) store.set(ev.name, store.get(ev.name, 0) + 1) end)`,
		`t:load "p.lua" t:server("a"):refuses() t:wait "1m" t:restart() t:wait "2m" assert(t:stored "service-affected" == 1)`)
}

func TestARestartFallsBackOnTheLastGoodVersion(t *testing.T) {
	runStory(t, oneServer, `t:load "p.lua" assert(not pcall(t.edit, t, "check.tcp", "check.tpc"))
		t:reboot() t:expect("web", { "a" }, { within = "10s" }) t:expect_problem "policy-rejected"`)
}

func TestARejectedPolicyDoesNotFailTheLoadOfAnother(t *testing.T) {
	policy := policyWithTests(t, "p", oneServer, `test("a", function(t)
		t:load "p.lua" assert(not pcall(t.load, t, "bad.lua")) t:load "p.lua" t:reload()
	end)`)
	checktest.Write(t, filepath.Join(filepath.Dir(policy), "bad.lua"), []byte(`error "bad"`))
	if r := runFile(t, FaultSearch{Policy: policy}.testPath())[0]; r.Err != nil {
		t.Error(r.Report(false))
	}
}

func TestABlankListIsRefusedAsByTheDaemon(t *testing.T) {
	runStory(t, `local servers = {} for i, addr in ipairs(data.load "a.txt") do servers[i] = real_server(addr) end
		virtual_server "10.0.0.1:80" (servers)`,
		`t:file("a.txt", "192.168.0.1:80") t:load "p.lua" assert(not pcall(t.file, t, "a.txt", " ")) t:expect_problem "policy-rejected"`)
}

func TestAReloadDoesNotWaitForAnUnchangedPolicy(t *testing.T) {
	runStory(t, oneServer+`every("1s", function() sleep "1h" end) on("reload", function() log.info "reloaded now" end)`,
		`t:load "p.lua" t:wait "5s" t:reload() t:expect_logged "reloaded now"`)
}

func TestRequestsOfAnyMethodAreCounted(t *testing.T) {
	runStory(t, oneServer+`on("start", function() http.post "http://a/" http.get "http://a/" end)`,
		`t:answer("http.request", {}, {}) t:load "p.lua" t:wait "1s" t:expect_called("http.request", { url = "//a/" }, 2)`)
}

func TestAPairElectsAMasterWithEachKindOfVRRP(t *testing.T) {
	for _, fields := range []string{
		`addresses = { "10.0.0.1" }`,
		`addresses = { "2001:db8::1" }`,
		`addresses = { "10.0.0.1" }, prefer = "10.0.0.2"`,
		`addresses = { "10.0.0.1" }, priority = 100`,
		`addresses = { "10.0.0.1" }, virtual_mac = true`,
		`peers = { "10.0.0.2", "10.0.0.3" }`,
	} {
		runStory(t, oneServer+`vrrp "web" { interface = "eth0", id = 1, `+fields+` }`,
			`local lb1, lb2 = t:pair() t:load "p.lua" assert(t:master() == lb1)
			lb1:dies() t:wait "5s" assert(t:master() == lb2) t:expect("web", { "a" })`)
	}
}

func TestTheTimelineShowsWhoHoldsTheVIP(t *testing.T) {
	r := runStory(t, oneServer+`vrrp "web" { interface = "eth0", id = 1, addresses = { "10.0.0.1" } }`,
		`local lb1, lb2 = t:pair() t:load "p.lua" lb2:loses_peer() t:wait "5s" lb2:dies() lb1:dies() t:expect("web", {})`)
	var holders []string
	for _, line := range r.Timeline {
		if _, who, isAboutVIP := strings.Cut(line, "vrrp web is held by "); isAboutVIP {
			holders = append(holders, who)
		}
	}
	if got, want := strings.Join(holders, ", "), "lb1, lb1 and lb2, lb1, no director"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAPairSaysWhatItCannotSimulate(t *testing.T) {
	for declaration, want := range map[string]string{
		`share { etcd = { "https://127.0.0.1:2379" } }`:                                           "etcd is not simulated",
		`vrrp "a" { interface = "eth0", id = 1, peers = { "10.0.0.2", "10.0.0.3", "10.0.0.4" } }`: "exactly the two directors",
	} {
		policy := policyWithTests(t, "p", oneServer+declaration, `test("a", function(t) t:pair() t:load "p.lua" end)`)
		r := runFile(t, strings.TrimSuffix(policy, ".lua")+"_test.lua")[0]
		if !strings.Contains(fmt.Sprint(r.Err), want) {
			t.Errorf("%s: got %v, want %q", declaration, r.Err, want)
		}
	}
}
