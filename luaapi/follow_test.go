package luaapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/luaapi/internal/follow"
)

// loadFollowing loads a policy once for each value of "sites", as reloads do, and returns the last version.
func loadFollowing(t *testing.T, text string, values ...string) *Policy {
	t.Helper()
	var p *Policy
	var followed follow.Values
	for _, value := range values {
		accepted, err := follow.Accept([]byte(value), true)
		if err != nil {
			t.Fatal(err)
		}
		next, err := Load(t.Context(), "web.lua", []byte(text), Options{Following: Following{Values: followed.With("sites", accepted, time.Time{})}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { next.Close(context.Background()) })
		p, followed = next, next.Followed()
	}
	return p
}

func TestFollowedItemsDeclareAllOrNothing(t *testing.T) {
	const text = `
		limits { servers = 8 }
		local shared = check.tcp {}
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function(site, name)
			for _, n in ipairs(site.vips or {}) do
				virtual_server("10.0.0." .. n .. ":80") { name = name .. n, real_server "192.168.0.1:80" { check = shared } }
			end
			if site.code then load(site.code)() end
		end }
		virtual_server "10.0.0.9:80" { name = "own" }`
	for _, c := range []struct {
		values        []string
		want, problem string
	}{
		{[]string{`[]`}, "own", ""},
		{[]string{`{"a": {"vips": [1, 999]}, "b": {"vips": [1]}}`}, "b1 own", `"a" is skipped`},
		{[]string{`{"a": {"vips": [9]}}`}, "own", "already declared"},
		{[]string{`{"b": {"vips": [1]}}`, `{"a": {"vips": [1]}, "b": {"vips": [1]}}`}, "b1 own", `"a" is skipped`},
		{[]string{`{"a": {"vips": [1]}}`, `{"b": {"vips": [1]}}`}, "b1 own", ""},
		{[]string{`{"a": {"vips": [1, 2]}}`, `{"a": {}}`}, "a1 a2 own", "2 virtual servers would be removed"},
		{[]string{`{"a": {"vips": [1, 2]}}`, `[]`}, "a1 a2 own", "2 virtual servers would be removed"},
		{[]string{`{"a": {"vips": [1]}}`, `[]`}, "own", ""},
		{[]string{`{"a": null, "b": {"vips": [2]}}`}, "b2 own", `"a" is skipped`},
		{[]string{`{"a": {"vips": [1, 2, 3, 4, 5, 6, 7, 8, 10]}, "b": {"vips": [2]}}`}, "b2 own", "the limit"},
		{[]string{`{"a": {"vips": [1], "code": "error 'no'"}}`}, "own", "no"},
		{[]string{`{"a": {"code": "virtual_server { fwmark = 1 }"}}`}, "own", "outside the networks"},
		{[]string{`{"a": {"code": "virtual_server '10.0.1.1:80' {}"}}`}, "own", "outside the networks"},
		{[]string{`{"a": {"code": "virtual_server '10.0.0.1:80'"}}`}, "own", "has no table"},
		{[]string{`{"a": {"code": "real_server '192.168.0.1:80'"}}`}, "own", "does not belong"},
		{[]string{`[{"name": "a", "vips": [1]}]`, `[{"name": "a", "vips": [999]}]`}, "a1 own", "keeps its last good version"},
		{[]string{`[{"name": "a", "vips": [1]}]`, `[{"name": "a", "vips": [2]}, {"name": "a", "vips": [1]}]`}, "a1 own", "several items"},
	} {
		config := loadFollowing(t, text, c.values...).Config()
		var names []string
		for _, s := range config.Services {
			names = append(names, s.Name)
		}
		slices.Sort(names)
		got, problem := strings.Join(names, " "), strings.Join(config.Failures(), "\n")
		if got != c.want || !strings.Contains(problem, c.problem) || (problem == "") != (c.problem == "") {
			t.Errorf("%s: got %q with %q, want %q with %q", c.values, got, problem, c.want, c.problem)
		}
	}
}

func TestFollowRejectsWrongFields(t *testing.T) {
	for fields, want := range map[string]string{
		``:                                       "either a url or a function watch",
		`url = "http://a/", watch = print`:       "either a url or a function watch",
		`url = "ftp://a/"`:                       "url",
		`watch = print, evry = 1`:                "evry",
		`watch = print, each = print`:            "networks",
		`watch = print, networks = "10.0.0.0/8"`: "each",
		`watch = print, each = print, networks = "here"`:      "want a network",
		`watch = print } data.follow "sites" { watch = print`: "already declared",
	} {
		_, err := Load(t.Context(), "web.lua", fmt.Appendf(nil, `data.follow "sites" { %s }`, fields), Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestAnItemWithANamedJobKeepsItsLastGoodVersion(t *testing.T) {
	const text = `
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function(site, name)
			virtual_server "10.0.0.1:80" { real_server(site.server) }
			every("1h", { name = "report " .. name }, print)
		end }`
	config := loadFollowing(t, text, `{"a": {"server": "192.168.0.1:80"}}`, `{"a": {"server": "192.168.0.300:80"}}`).Config()
	if problem := strings.Join(config.Failures(), "\n"); len(config.Services) != 1 || !strings.Contains(problem, "keeps its last good version") {
		t.Errorf("got %d virtual servers, and the problem %q", len(config.Services), problem)
	}
}

func TestAnInvalidItemDoesNotMakeTheObjectsOfTheFileStray(t *testing.T) {
	const text = `
		local spare, web, db = real_server "192.168.0.1:80", virtual_server "10.0.0.1:80", monitor "db"
		data.follow "sites" { watch = print, networks = "10.0.0.0/24", each = function()
			web { spare }
			db {}
			error("no")
		end }`
	if got := loadFollowing(t, text, `["a"]`).Config().Failures(); len(got) != 1 || !strings.Contains(got[0], "is skipped") {
		t.Errorf("got the problems %q", got)
	}
}
