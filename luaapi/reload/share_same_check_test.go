//go:build !mutate

package reload

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/luaapi/policy"
)

func TestShareAChangedCheckDoesNotOutvoteTheOldOne(t *testing.T) {
	onSite(t, 3, slowlyCheckedWeb, func(s *site) {
		for _, d := range s.lb[:2] {
			d.load(edit(slowlyCheckedWeb, "return probe", "return not probe"))
			s.lb[0].expectTable(time.Minute, "")
			s.lb[2].expectTable(0, allSix)
		}
	})
}

func TestShareAnUnrelatedEditKeepsTheVote(t *testing.T) {
	onSite(t, 3, slowlyCheckedWeb, func(s *site) {
		s.lb[0].load("-- a comment\nlocal other = 1\n" + slowlyCheckedWeb)
		s.expectTables(time.Minute, allSix)

		s.respond("0:1", "refused")
		s.expectOnlyTable(time.Minute, allSix)
	})
}

func TestShareAnOutvotedDirectorSaysSo(t *testing.T) {
	policy := edit(slowlyCheckedWeb, "return probe(rs.ip:sub(-1))",
		`local ok, why = probe(rs.ip:sub(-1)); assert(why ~= "error"); return ok`)
	onSite(t, 3, policy, func(s *site) {
		for _, cause := range []string{"refused", "error"} {
			s.respond("0:[1-3]", cause)
			s.expectOnlyTable(time.Minute, allSix)
			s.lb[0].expectReport("Problems:[] ")

			s.respond("0:4", cause)
			s.expectOnlyTable(time.Minute, allSix)
			s.lb[0].expectReport("Problems:[0 is outvoted")
			s.lb[1].expectReport("Problems:[0 is outvoted")

			s.respond("*", healthy)
			s.expectOnlyTable(time.Minute, allSix)
			s.lb[0].expectReport("Problems:[] ")
		}
	})
}

func TestShareFingerprints(t *testing.T) {
	const byFunction = ` c = check.lua { function(rs) return f(rs) end }`
	for _, test := range []struct {
		code string // X is replaced with 1 and 2
		same bool
	}{
		{code: `c = check.lua { function() return X end }`},
		{code: `local n; c = check.lua { function() return n end }; n = X`},
		{code: `local function f() return function() return X end end` + byFunction},
		{code: byFunction + ` function f() return X end`},
		{code: `local t = { a = { X } }; t.a.t = t; local function f() return t end` + byFunction},
		{code: `local f = setmetatable({}, { __call = function() return X end })` + byFunction},
		{code: `local f = ({ tcp.connect, udp.connect })[X]` + byFunction},
		{code: `local f = require "mX"` + byFunction},
		{code: `require "mX"; c = check.lua { function() return require "m1" end }`},
		{code: `function string.f() return X end; c = check.lua { function() return string.f() end }`},
		{code: `function string.f() return X end; c = check.lua { function(rs) return rs.ip:f() end }`},
		{code: `n = X; c = check.lua { function() return _G.n end }`},
		{code: `tags = { path = X }; c = check.lua { function(rs) return rs.tags.path end }`},
		{code: `check.define("own", {}, function() return X end); c = check.own {}`},
		{code: `check.define("own", { n = X }, function(_, o) return o.n end); c = check.own {}`},
		{code: `c = check.redis { password = "X" }`},
		{code: `c = check.mysql { user = "u", password = "X" }`},
		{code: `c = check.http { headers = { A = "X" } }`},
		{code: `c = check.http { path = "/?token=X" }`},
		{code: `c = check.tcp { send = "X" }`},
		{code: `c = check.http { function() return X end }`},
		{code: `local n; c = check.udp { function() return n end }; n = X`},
		{code: `c = check.http { bearer = "X", function() return true end }`},
		{code: `tags = { least = X }; c = check.http { function(_, rs) return rs.tags.least end }`},
		{code: `local nX = 1; c = check.http { bearer = "a", function() return nX, math.pi end }`, same: true},
		{code: `c = check.tcp { send = "a" } -- X`, same: true},
		{code: `local nX = 1; local other = X; local function f() return nX, math.pi end` + byFunction, same: true},
		{code: `local t = { X }; check_of = { check.lua { function() return t end } }
			virtual_server "10.0.0.2:80" { check = check_of, real_server "10.1.0.2:80" }
			local function f() return f end` + byFunction, same: true},
	} {
		first := fingerprintOf(t, test.code, 1)

		expect(t, "same after another load of "+test.code, fingerprintOf(t, test.code, 1) == first, true)
		expect(t, "same after a change of "+test.code, fingerprintOf(t, test.code, 2) == first, test.same)
	}
}

// fingerprintOf returns the fingerprint of the check c that code declares.
func fingerprintOf(t *testing.T, code string, x int) string {
	t.Helper()
	f := newFolder(t, files{"m1.lua": "return function() return 1 end", "m2.lua": "return function() return 2 end"})
	code = "local c, tags\n" + strings.ReplaceAll(code, "X", fmt.Sprint(x)) + `
		virtual_server "10.0.0.1:80" { check = c, real_server "10.1.0.1:80" { tags = tags } }`
	p, err := policy.Load(t.Context(), f.path("web.lua"), []byte(code), policy.Options{Group: new(cluster.Group)})
	must(t, err)
	defer p.Close(t.Context())
	for _, s := range p.Config().Services {
		if srv := s.Servers[0]; srv.Destination.Addr == netip.MustParseAddrPort("10.1.0.1:80") {
			return srv.Checks[0].Fingerprint
		}
	}
	return ""
}
