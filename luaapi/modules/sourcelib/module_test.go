package sourcelib

import (
	"fmt"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// A policy is a fake one with a single virtual server, whose table is the argument of use.
type policy struct {
	*luatest.Policy
	module  *Module
	service model.Service
}

func load(t *testing.T, code string) *policy {
	t.Helper()
	p := &policy{Policy: luatest.NewPolicy(t)}
	p.module = New(p.Env)
	L := p.VM.State()
	L.SetGlobal("source", p.module.Table(L))
	p.Define(map[string]lua.LGFunction{"use": func(L *lua.LState) int {
		f := args.Optional(L, 1, "use")
		p.module.ReadField(f, &p.service)
		p.Env.NoteAll(host.Here(L), f)
		return 0
	}})
	p.Must(t, code)
	p.module.NoteUnused()
	p.Activate()
	return p
}

func TestDNSIsAskedEveryTenSecondsByDefault(t *testing.T) {
	p := load(t, "use { servers_from = "+dnsUsage+" }")

	if got := p.service.Sources[0].Every; got != 10*time.Second {
		t.Errorf("got %v, want 10s", got)
	}
}

func TestTheExampleOfEachKindIsValid(t *testing.T) {
	for name, k := range kinds {
		example := strings.Replace(k.usage, "prefix =", "insecure = true, prefix =", 1) // that of etcd has no credentials
		p := load(t, "use { servers_from = "+example+" }")
		if len(p.Mistakes) > 0 || len(p.service.Sources) != 1 || !strings.HasPrefix(p.service.Sources[0].ID, name) {
			t.Errorf("%s gives the sources %+v, and the mistakes %q", example, p.service.Sources, p.Mistakes)
		}
	}
}

func TestAWrongDeclarationIsOneMistake(t *testing.T) {
	for code, want := range map[string]string{
		dnsUsage: "source.dns is not used",
		`use { servers_from = source.dns "web" }`:                       "source.dns: want its table",
		`use { servers_from = "web" }`:                                  "want a source such as",
		`use { servers_from = { 1 } }`:                                  "want a source such as",
		`use { servers_from = { ` + dnsUsage + `, ` + dnsUsage + ` } }`: "already uses dns",
	} {
		if got := load(t, code).Mistakes; len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

func TestFunctionsListServers(t *testing.T) {
	for body, want := range map[string]string{
		`function() return { "192.168.0.1:80", { "192.168.0.2", port = 81, weight = 3 } } end`: "192.168.0.1:80*1 192.168.0.2:81*3",
		`function() return { "no address!", "192.168.0.1:80" } end`:                            "192.168.0.1:80*1",
		`function() return nil, "no leader" end`:                                               "no leader",
		`watch = function(publish) publish { "192.168.0.1:80" } end`:                           "192.168.0.1:80*1",
		`watch = function(publish) return nil, "gone" end`:                                     "gone",
	} {
		s := load(t, "use { servers_from = source.lua { "+body+" } }").service.Sources[0].Source
		listing, err := s.List(t.Context())
		var got []string
		for _, m := range listing.Members {
			got = append(got, fmt.Sprintf("%v*%d", m.Addr, m.Weight))
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != want || !IsScript(s) {
			t.Errorf("%s: got %q from a %T, want %q", body, got, s, want)
		}
	}
}
