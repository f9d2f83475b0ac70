package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/docs"
	"luavs/ipvs"
)

// The example of the thesis that LuaVS began with, with a comma after each setting,
// parentheses around numbers, and an = before the function.
func TestTheHealthcheckOfTheThesis(t *testing.T) {
	withActivePolicy(t, `require "keepalived"
well, calls = { ["192.168.0.1:80"] = true, ["192.168.0.2:80"] = true }, 0
virtual_server "10.0.0.1:80" {
  lb_algo "wrr",
  lb_kind "NAT",
  delay_loop (2),
  real_server "192.168.0.1:80" { weight (1) },
  real_server "192.168.0.2:80" { weight (3) },
  sorry_server "192.168.0.9:80",
  healthcheck = function(service, dests)
    calls = calls + 1
    local list = {}
    for _, dest in ipairs(dests) do
      if well[dest.addr] then list[#list + 1] = dest end
    end
    return list
  end,
}`, func(l *live) {
		l.pass(time.Second)
		l.expect("at first", l.members(shop), "192.168.0.1:80*1 192.168.0.2:80*3")
		l.lua(`well["192.168.0.1:80"] = nil`)
		l.pass(3 * time.Second)
		l.expect("one is well", l.members(shop), "192.168.0.2:80*3")
		l.lua(`well = {}`)
		l.pass(3 * time.Second)
		l.expect("none is well", l.members(shop), "192.168.0.9:80*1")
		l.lua(`well["192.168.0.1:80"] = true`)
		l.pass(3 * time.Second)
		l.expect("back", l.members(shop), "192.168.0.1:80*1")
		l.expect("it is called at each delay_loop", l.lua(`return calls >= 5 and calls <= 8`), "true")
	})
}

func TestAHealthcheckThatReturnsNothingActsByItself(t *testing.T) {
	withActivePolicy(t, `require "keepalived"
virtual_server "10.0.0.1:80" {
  delay_loop = 2, lb_algo = "wrr", lb_kind = "NAT",
  real_server "192.168.0.1:80" { weight = 1 },
  healthcheck = function(service, dests)
    dests[1].weight = 7
    log.info("looked", { service = service.addr })
  end,
}`, func(l *live) {
		l.pass(3 * time.Second)
		l.expect("members", l.members(shop), "192.168.0.1:80*7")
		if !strings.Contains(l.logged.String(), "service=10.0.0.1:80") {
			t.Errorf("the service is not in the log:\n%s", l.logged)
		}
	})
}

// inWords runs f with an active policy in keepalived's words; the test sets the results of its
// checks.
func inWords(t *testing.T, src string, f func(l *live)) {
	t.Helper()
	withActivePolicy(t, `require "keepalived" check.tcp = function() return asked end
heard = {}
function hear(what) return function(ev) heard[#heard + 1] = what .. (ev.server and " " .. ev.server.ip or "") end end
`+src, f)
}

const heard = `local all = table.concat(heard, ", ") heard = {} return all`

func TestNotificationsOfKeepalived(t *testing.T) {
	inWords(t, `
virtual_server "10.0.0.1 80" {
  quorum (2), quorum_up = hear "quorum_up", quorum_down = hear "quorum_down", inhibit_on_failure,
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_up = hear "up", notify_down = hear "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, inhibit_on_failure = false },
  real_server "192.168.0.3 80" {},
}`, func(l *live) {
		l.pass(3 * time.Second)
		if got := l.lua(heard); !strings.Contains(got, "quorum_up") {
			t.Errorf("the quorum is there from the start: heard %q", got)
		}
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(3 * time.Second)
		l.expect("down", l.lua(heard), "down 192.168.0.1")
		l.expect("it stays, with weight 0", l.members(shop), "192.168.0.1:80*0 192.168.0.2:80*1 192.168.0.3:80*1")
		l.lua(`health["192.168.0.2:80"] = false`)
		l.pass(3 * time.Second)
		l.expect("the quorum is lost", l.lua(heard), "quorum_down")
		l.expect("the other one leaves", l.members(shop), "192.168.0.1:80*0 192.168.0.3:80*1")
		l.lua(`health["192.168.0.1:80"] = true`)
		l.pass(3 * time.Second)
		all := strings.Split(l.lua(heard), ", ")
		if len(all) != 2 || !strings.Contains(strings.Join(all, ","), "quorum_up") {
			t.Errorf("heard %q", all)
		}
	})
}

func TestBlocksInWordsTakeNativeFields(t *testing.T) {
	const (
		service = `observe = true, drain = "5m", keep = 1, slow_start = "30s", hold_down = "10s", max_change = "30%", existing = "refuse",
			servers_from = source.dns { name = "web.test" }, check = check.tcp { port = 81 }, forward = "dr", scheduler = "rr",`
		server = `tags = { zone = "a" }, slow_start = "1m", upper_threshold = 9,`
		http   = `rise = 3, every = "1s", bearer = "token",`
	)
	describe := func(src string) string {
		p, err := Load(t.Context(), "web.lua", []byte(src), Options{Kernel: ipvs.NewMemory(), Log: quiet})
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close(t.Context())
		s := p.Config().Services[0]
		text := fmt.Sprintln(s.Spec, s.Observe != nil, s.Drain, s.Keep, s.MaxChange, s.RefuseExisting, s.Sources[0].ID, s.DeclaredTags)
		for _, rs := range s.Servers {
			c := rs.Checks[0]
			text += fmt.Sprintln(rs.Destination, rs.SlowStart, rs.HoldDown, len(rs.Checks), c.ID, c.Limits, c.Schedule, c.Fast)
		}
		return text
	}
	got := describe(`require "keepalived"
virtual_server "10.0.0.1 80" { lb_algo "rr", delay_loop (6), delay_before_retry (3), ` + service + `
  real_server "192.168.0.1 80" { ` + server + ` HTTP_GET { ` + http + ` url { path "/a", body = "ok" } } },
  real_server "192.168.0.2 80" {},
}
monitor "db" { real_server "192.168.0.3 5432" { TCP_CHECK {} } }
virtual_server { fwmark = 7, lb_algo "rr", real_server "192.168.0.4 80" {} }`)
	want := describe(`virtual_server "10.0.0.1:80" { ` + service + `
  real_server "192.168.0.1:80" { ` + server + ` check = check.http { ` + http + ` path = "/a", body = "ok", rules = "keepalived", version = "1.0" } },
  real_server "192.168.0.2:80",
}`)
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestANativePolicyAndHandlersInWords(t *testing.T) {
	inWords(t, `
virtual_server "10.0.0.1 80" {
  policy = policy.standard { backups = { "192.168.0.2:80" } }, on = { down = hear "own" }, inhibit_on_failure,
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = hear "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, inhibit_on_failure = false },
}`, func(l *live) {
		l.pass(3 * time.Second)
		l.expect("the backup waits", l.members(shop), "192.168.0.1:80*1")
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(3 * time.Second)
		l.expect("the backup serves", l.members(shop), "192.168.0.1:80*0 192.168.0.2:80*1")
		l.expect("both handlers", l.lua(heard), "down 192.168.0.1, own 192.168.0.1")
	})
}

func TestNotifyScriptsAtTheStart(t *testing.T) {
	for _, tt := range []struct{ mode, passes, want string }{
		{"", "true", ""},
		{"", "false", "down 192.168.0.1"},
		{"alpha,", "true", "up 192.168.0.1"},
		{"alpha,", "false", "down 192.168.0.1"},
	} {
		inWords(t, `
check.tcp = function(fields) return check.lua { rules = "keepalived", every = 1, initial = fields.initial, function() return `+tt.passes+` end } end
virtual_server "10.0.0.1 80" { `+tt.mode+`
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_up = hear "up", notify_down = hear "down" },
  real_server "192.168.0.2 80" { check = asked },
}`, func(l *live) {
			l.pass(10 * time.Second)
			l.expect(tt.mode+tt.passes, l.lua(heard), tt.want)
		})
	}
}

func TestHASuspendRunsScriptsOnlyWithTheAddress(t *testing.T) {
	for _, tt := range []struct{ ip, mode, want string }{
		{"127.0.0.1", "", "quorum_up, down 192.168.0.1"},
		{"127.0.0.1", "alpha,", "quorum_up, down 192.168.0.1"},
		{"192.0.2.77", "", "quorum_up"},
		{"192.0.2.77", "alpha,", ""},
	} {
		inWords(t, `
virtual_server "`+tt.ip+` 80" { ha_suspend, quorum_up = hear "quorum_up", `+tt.mode+`
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = hear "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {} },
}`, func(l *live) {
			l.pass(3 * time.Second)
			l.lua(`health["192.168.0.1:80"] = false`)
			l.pass(3 * time.Second)
			l.expect(tt.ip+tt.mode, l.lua(heard), tt.want)
		})
	}
}

func TestALocalSorryServerBehindAFirewallMark(t *testing.T) {
	inWords(t, `
virtual_server "fwmark 3" { lb_kind "DR", sorry_server "127.0.0.1 80", real_server "192.168.0.1 80" { TCP_CHECK {} } }
health["192.168.0.1:0"] = false`, func(l *live) {
		l.pass(5 * time.Second)
		table, err := l.kernel.Table()
		if got := fmt.Sprint(table); err != nil || !strings.Contains(got, "-r 127.0.0.1:0 -g") {
			t.Errorf("got %s, %v", got, err)
		}
	})
}

func TestTheSorryServerOfKeepalived(t *testing.T) {
	inWords(t, `
virtual_server "10.0.0.1 80" {
  sorry_server "192.168.0.9 80", sorry_server_inhibit, sorry_server_lvs_method "TUN", lb_kind "DR",
  real_server "192.168.0.1 80" { TCP_CHECK {} },
}`, func(l *live) {
		l.pass(3 * time.Second)
		l.expect("it waits", l.members(shop), "192.168.0.1:80*1 192.168.0.9:80*0")
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(3 * time.Second)
		l.expect("it serves", l.members(shop), "192.168.0.9:80*1")
	})
}

// The words come from the library itself.
func TestEachWordOfKeepalivedIsInItsPageAndItsStubs(t *testing.T) {
	page, stubs := docs.Page(t, "migration/keepalived.md"), readFile(t, "stubs/keepalived.d.lua")
	var words []string
	o := Options{Kernel: ipvs.NewMemory(), Log: quiet, Print: func(line string) { words = append(words, line) }}
	err := Exec(t.Context(), "words.lua", []byte(`
local words = require "keepalived.words"
local function list(block)
  for word, reads in pairs(block) do
    if type(word) == "string" then print(word, type(reads) == "string" and "refused" or "") end
  end
  for alias in pairs(block[1] or {}) do print(alias) end
end
list(words.virtual_server) list(words.real_server) list(words.url) list(words.elsewhere)
for name, block in pairs(words.checkers) do print(name) list(block) end`), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(words) < 80 {
		t.Errorf("only %d words", len(words))
	}
	for _, line := range words {
		word, refused, _ := strings.Cut(line, "\t")
		if !strings.Contains(stubs, "\nfunction "+word+"(") && refused == "" && word != "type" && word != "real_server" && word != "check" {
			t.Errorf("%s is not in stubs/keepalived.d.lua", word)
		}
		if !strings.Contains(page, "`"+word+"`") {
			t.Errorf("%s is not in docs/migration/keepalived.md", word)
		}
	}
}

func TestOmegaRunsNotifyDownAtTheEnd(t *testing.T) {
	inWords(t, `
virtual_server "10.0.0.1 80" {
  omega, quorum_down = hear "quorum_down",
  real_server "192.168.0.1 80" { TCP_CHECK {}, notify_down = hear "down" },
  real_server "192.168.0.2 80" { TCP_CHECK {}, notify_down = hear "down" },
}`, func(l *live) {
		l.pass(3 * time.Second)
		l.lua(`health["192.168.0.1:80"] = false`)
		l.pass(3 * time.Second)
		l.lua(heard)
		l.policy.Stop(l.Context())
		l.expect("the end", l.lua(heard), "down 192.168.0.2, quorum_down")
	})
}

func TestAWholeKeepalivedConfIsOneMistake(t *testing.T) {
	conf := "! The shop\nglobal_defs {\n  router_id a\n}\nvirtual_server 10.0.0.1 80 {\n  lb_algo rr\n}\n"
	_, err := Load(t.Context(), "web.conf", []byte(conf), Options{Kernel: ipvs.NewMemory(), Log: quiet})
	want := "web.conf:2: this is a keepalived.conf, not a policy: convert it with luavs import web.conf >web.lua"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
