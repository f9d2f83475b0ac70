package luaapi

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/ipvs"
	"luavs/luaapi/internal/foreign"
)

func TestEachKeywordOfOtherToolsPointsToOurs(t *testing.T) {
	files, err := filepath.Glob("stubs/*.lua")
	if err != nil {
		t.Fatal(err)
	}
	var stubs, fields string
	for _, file := range files {
		stubs += readFile(t, file)
	}
	for _, term := range foreign.All {
		if term.Field != "" && !regexp.MustCompile(`\b`+term.Field+`(\?|:)|@field `+term.Field+` `).MatchString(stubs) {
			t.Errorf("%s: LuaVS has no field %s", term.Words, term.Field)
		}
	}
	for _, word := range foreign.All.Words() {
		fields += `check.ttl { ttl = 1, ["` + strings.ReplaceAll(word, "-", "_") + `"] = {} }` + "\n"
	}
	_, err = Load(t.Context(), "web.lua", []byte(fields), Options{Kernel: ipvs.NewMemory(), Log: quiet})
	if err == nil || !strings.Contains(err.Error(), `unknown field "lb_algo" (`) {
		t.Fatalf("got %v", err)
	}
	if bare := regexp.MustCompile(`(?m)unknown field "\w+"$`).FindAllString(err.Error(), -1); len(bare) > 0 {
		t.Errorf("without advice: %q", bare)
	}
}

func TestHabitsFromOtherToolsGetAdvice(t *testing.T) {
	web := func(fields string) string { return `virtual_server "10.0.0.1:80" { ` + fields + ` }` }
	vrrp := func(fields string) string {
		return `vrrp "a" { interface = "eth0", id = 5, addresses = "10.0.0.1", ` + fields + ` }`
	}
	for src, want := range map[string]string{
		web(`lb_algo "rr"`):              `write scheduler = "wrr"`,
		web(`alpha`):                     `write initial = "down"`,
		web(`server "web1 10.1.0.2:80"`): `{ real_server "192.168.0.1:80"`,
		web(`real_server "10.1.0.2:80" { TCP_CHECK {} }`):      "write check = check.tcp {}",
		web(`real_server "10.1.0.2:80" { backup }`):            "backups = {",
		web(`real_server "10.1.0.2:80" { maxconn = 3 }`):       "IPVS has no queue",
		web(`real_server "10.1.0.2 80"`):                       `such as "10.1.0.2:80"`,
		web(`check = check.tcp { ip = "10.1.0.9" }`):           `write addr = "`,
		web(`check = check.http { address = "10.1.0.9" }`):     `write addr = "`,
		web(`address = "10.0.0.1"`):                            "the address comes before the table",
		web(`check = check.httpchk {}`):                        "write check = check.http {",
		web(`check = check.tcp { retry = 3 }`):                 "3 retries are fall = 4",
		web(`check = check.tcp { every = "2000" }`):            `"2000ms"`,
		web(`on = { notify_down = print }`):                    `events are "up" and "down"`,
		`on("quorum_up", print)`:                               `events are "quorum_gained" and "quorum_lost"`,
		`backend "web" {}`:                                     `write virtual_server "`,
		vrrp(`nopreempt`):                                      "prefer = true",
		vrrp(`track = { check.process { "x", weight = -2 } }`): `track = { { check.process "haproxy", weight = -20 } }`,
	} {
		_, err := Load(t.Context(), "web.lua", []byte(src), Options{Kernel: ipvs.NewMemory(), Log: quiet})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", src, err, want)
		}
	}
}
