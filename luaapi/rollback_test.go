//go:build !race || extended

package luaapi

import (
	"context"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/metrics"
	"luavs/luaapi/scripttest"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// A declaration is code that an item of data.follow may run, after code that the file has run.
type declaration struct{ file, item string }

// declaringCode has, for each global that can declare or change something while a policy loads, code that does.
var declaringCode = map[string][]declaration{
	"virtual_server": {
		{"", `virtual_server "10.0.0.1:80" { check = check.tcp {}, on = { down = print }, real_server "192.168.0.1:80" { tags = { a = 1 } } }`},
		{`local finish = virtual_server "10.0.0.1:80"`, `finish {}`},
		{`local shared = check.tcp {}`, `virtual_server "10.0.0.1:80" { check = check.any { shared, check.http {} } }`},
	},
	"real_server": {
		{`local spare = real_server "192.168.0.1:80" { weight = 2, hold_down = { "1s" } }`, `virtual_server "10.0.0.1:80" { spare }`},
		{`local spare = real_server "192.168.0.1:80"`, `spare { weight = 2 }`},
	},
	"monitor": {
		{"", `monitor "db" { real_server "192.168.0.1:80" }`},
		{`local finish = monitor "db"`, `finish {}`},
	},
	"check": {
		{"", `check.lua { print }`},
		{"", `check.define("mine", {}, print)`},
		{"", `check.define("process", {}, print)`},
		{"", `check.redis { role = "master" }`},
		{"", `check.https { roots = roots }`},
	},
	"source": {
		{"", `source.lua { watch = print }`},
		{"", `source.consul { service = "web" }`},
		{`local shared = source.serf { tags = { role = "web" }, from = "192.168.0.0/24" }`, `virtual_server "10.0.0.1:80" { servers_from = shared }`},
	},
	"policy": {
		{`local standard = policy.standard`, `virtual_server "10.0.0.1:80" { policy = standard { quorum = 1 }, real_server "192.168.0.1:80" }`},
		{`local f = function() end virtual_server "10.0.0.2:80" { policy = f }`, `virtual_server "10.0.0.1:80" { policy = { decide = f, every = "1s" } }`},
	},
	"vrrp": {{
		`local tracked = check.lua { print }`,
		`vrrp "web" { interface = "eth0", id = 1, addresses = { "203.0.113.1/24" }, track = tracked, fit = print, on = { master = print } }`,
	}},
	"announce":  {{"", `announce "203.0.113.1" {}`}},
	"share":     {{"", `share { etcd = "http://127.0.0.1:2379", insecure = true, rule = print }`}},
	"leader":    {{`leader.run("a", print)`, `leader.run("b", print)`}},
	"limits":    {{"", `limits { memory = "2MB", servers = 1, timers = 1, sockets = 1, processes = 1 }`}},
	"probes":    {{"", `probes { at_once = 1 }`}},
	"isolation": {{"", `isolation(false)`}},
	"on":        {{`on("up", print)`, `on("up", print)`}, {`local h = on("up", print)`, `h:cancel()`}},
	"remedy":    {{`remedy { print }`, `on("down", remedy { print })`}},
	"roll":      {{`local roll, web = roll, virtual_server "10.0.0.1:80" {}`, `roll { service = web, print }`}},
	"notify":    {{"", `notify.call { print }`}, {"", `notify.alertmanager { url = "http://127.0.0.1:9093" }`}},
	"window":    {{`local window = window`, `window { name = "night", cron = "0 2 * * *", duration = "1h", enter = print }`}},
	"every": {
		{`every("1h", print)`, `every("1h", print) every("1h", { name = "report" }, print)`},
		{`local j = every("1h", { name = "report" }, print)`, `j:cancel()`},
	},
	"cron":  {{"", `cron("0 3 * * *", { name = "backup" }, print)`}},
	"after": {{"", `after("1s", print)`}},
	"require": {
		{`require "remedy"`, `require "handlers"`},
		{`require "keepalived" local a, b = policy.keepalived, policy.standard`, `virtual_server_group "g" { "10.0.0.1 80" } virtual_server "group g" { omega = true, quorum_down = "/bin/true" }`},
	},
	"data":    {{"", `data.follow "sites" { watch = print }`}},
	"file":    {{"", `file.watch(roots, print)`}},
	"metrics": {{"", `metrics.counter("orders_total")`}, {`metrics.gauge("queue", "old")`, `metrics.gauge("queue", "new")`}},
}

// declareNothing are the other globals. While a policy loads, they only compute or are refused.
var declareNothing = strings.Fields(`sleep spawn wait load options try
	base64 bytes dns env exec hash http icmp ipvs json log prometheus re store tcp time tls udp url`)

func TestWhatAGlobalDeclaresIsRolledBack(t *testing.T) {
	for _, g := range globals {
		if (len(declaringCode[g.name]) == 0) != slices.Contains(declareNothing, g.name) {
			t.Errorf("add %s to either declaringCode or declareNothing", g.name)
		}
		for _, d := range declaringCode[g.name] {
			t.Run(g.name, func(t *testing.T) { testRollBack(t, d) })
		}
	}
}

func testRollBack(t *testing.T, d declaration) {
	ld := runFile(t, fmt.Sprintf("local all = _G %s\nfunction item() %s end", d.file, d.item))
	// declare returns the names of the jobs, which show counters that a snapshot cannot see.
	declare := func() (names []string) {
		err := ld.rt.VM.Do(t.Context(), func(L *lua.LState) error {
			_, err := vm.Call(L, L.GetGlobal("item"))
			return err
		})
		if err != nil || len(ld.mistakes.List) > 0 {
			t.Fatalf("%s: %v %v", d.item, err, ld.mistakes.List)
		}
		for _, j := range ld.jobs {
			names = append(names, j.Name)
		}
		return names
	}
	before, checkpoint := takeSnapshot(ld), ld.checkpoint()
	first := declare()
	if len(before.changes(takeSnapshot(ld))) == 0 {
		t.Fatalf("%s declares nothing", d.item)
	}
	ld.undo().RollBack(checkpoint)
	for _, path := range before.changes(takeSnapshot(ld)) {
		t.Errorf("%s leaves a change in %s; see package undo", d.item, path)
	}
	if again := declare(); !slices.Equal(first, again) {
		t.Errorf("%s declares the jobs %q, and after a rollback %q", d.item, first, again)
	}
}

// runFile returns the loader of a policy whose file has run. The policy can require "handlers", and has the path of
// a certificate in the variable roots.
func runFile(t *testing.T, text string) *loader {
	dir := t.TempDir()
	server := httptest.NewTLSServer(nil)
	server.Close()
	for name, content := range map[string][]byte{
		"handlers.lua": []byte(`on("up", print)`),
		"roots.pem":    pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(dir, "policy.lua")
	chunk, err := syntax.Parse(path, fmt.Appendf(nil, "local roots = %q %s", filepath.Join(dir, "roots.pem"), text))
	if err != nil {
		t.Fatal(err)
	}
	rt, ld := newRuntime(path, chunk, Options{Log: quiet, Allow: scripttest.Everything})
	t.Cleanup(func() { rt.VM.Close(context.Background()) })
	rt.Loading.Store(true)
	if err := rt.VM.RunMain(t.Context(), chunk.Proto()); err != nil {
		t.Fatal(err)
	}
	return ld
}

func TestAFailedLoadLeavesNoMetric(t *testing.T) {
	o := Options{Log: quiet, Metrics: metrics.NewRegistry()}
	load(t, "policy.lua", `on("start", print) metrics.counter("kept_total", "old")`, o)
	before := o.Metrics.Families()
	if _, err := Load(t.Context(), "policy.lua", []byte(`metrics.counter("kept_total", "new") metrics.counter("queue") error("no")`), o); err == nil {
		t.Fatal("the policy has loaded")
	}
	if after := o.Metrics.Families(); !reflect.DeepEqual(before, after) {
		t.Errorf("the metrics were %v, and are %v", before, after)
	}
	load(t, "policy.lua", `on("start", print) metrics.gauge("queue")`, o)
}
