package policy

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// data.follow lets a policy run a function for each item of external data, such as a list of sites. If one item is
// invalid, the loader rolls back everything that this item has declared, and keeps the rest of the policy. Every global
// that declares something must therefore support a rollback.

// A rollbackCase is Lua code whose effects must be undone by a rollback.
type rollbackCase struct {
	// file runs first, as the policy's main file. Its effects stay.
	file string

	// item runs as the function for an item, and is rolled back.
	item string
}

// declaringCode has cases for each global that can declare or change something while a policy loads. The code can
// require "handlers", and has the path of a certificate in the variable roots.
var declaringCode = map[string][]rollbackCase{
	"virtual_server": {
		{item: `virtual_server "10.0.0.1:80" {
		  check = check.tcp {}, on = { down = print }, real_server "192.168.0.1:80" { tags = { a = 1 } },
		}`},
		{file: `local finish = virtual_server "10.0.0.1:80"`, item: `finish {}`},
		{
			file: `local shared = check.tcp {}`,
			item: `virtual_server "10.0.0.1:80" { check = check.any { shared, check.http {} } }`,
		},
	},
	"real_server": {
		{
			file: `local spare = real_server "192.168.0.1:80" { weight = 2, hold_down = { "1s" } }`,
			item: `virtual_server "10.0.0.1:80" { spare }`,
		},
		{file: `local spare = real_server "192.168.0.1:80"`, item: `spare { weight = 2 }`},
	},
	"monitor": {
		{item: `monitor "db" { real_server "192.168.0.1:80" }`},
		{file: `local finish = monitor "db"`, item: `finish {}`},
	},
	"check": {
		{item: `check.lua { print }`},
		{item: `check.define("mine", {}, print)`},
		{item: `check.define("process", {}, print)`},
		{item: `check.redis { role = "master" }`},
		{item: `check.https { roots = roots }`},
	},
	"source": {
		{item: `source.lua { watch = print }`},
		{file: `require "policy.parts"`, item: `source.consul { service = "web" }`},
		{
			file: `local shared = source.serf { tags = { role = "web" }, from = "192.168.0.0/24" }`,
			item: `virtual_server "10.0.0.1:80" { servers_from = shared }`,
		},
	},
	"policy": {
		{
			file: `local standard = policy.standard`,
			item: `virtual_server "10.0.0.1:80" { policy = standard { quorum = 1 }, real_server "192.168.0.1:80" }`,
		},
		{
			file: `local f = function() end virtual_server "10.0.0.2:80" { policy = f }`,
			item: `virtual_server "10.0.0.1:80" { policy = { decide = f, every = "1s" } }`,
		},
	},
	"vrrp": {{
		file: `local tracked = check.lua { print }`,
		item: `vrrp "web" {
		  interface = "eth0", id = 1, addresses = { "203.0.113.1/24" },
		  track = tracked, fit = print, on = { master = print },
		}`,
	}},
	"announce":  {{item: `announce "203.0.113.1" {}`}},
	"share":     {{item: `share { etcd = "http://127.0.0.1:2379", insecure = true, rule = print }`}},
	"leader":    {{file: `leader.run("a", print)`, item: `leader.run("b", print)`}},
	"limits":    {{item: `limits { memory = "2MB", servers = 1, timers = 1, sockets = 1, processes = 1 }`}},
	"probes":    {{item: `probes { at_once = 1 }`}},
	"isolation": {{item: `isolation(false)`}},
	"on": {
		{file: `on("up", print)`, item: `on("up", print)`},
		{file: `local handler = on("up", print)`, item: `handler:cancel()`},
	},
	"remedy": {{file: `remedy { print }`, item: `on("down", remedy { print })`}},
	"roll": {{
		file: `require "policy.parts" local roll, web = roll, virtual_server "10.0.0.1:80" {}`,
		item: `roll { service = web, print }`,
	}},
	"notify": {
		{item: `notify.call { print }`},
		{file: `require "policy.parts"`, item: `notify.alertmanager { url = "http://127.0.0.1:9093" }`},
	},
	"alert": {{
		file: `alert "file" { print }`,
		item: `alert "item" { print }`,
	}},
	"window": {{
		file: `local window = window`,
		item: `window { name = "night", cron = "0 2 * * *", duration = "1h", enter = print }`,
	}},
	"every": {
		{file: `every("1h", print)`, item: `every("1h", print) every("1h", { name = "report" }, print)`},
		{file: `local job = every("1h", { name = "report" }, print)`, item: `job:cancel()`},
	},
	"cron":  {{item: `cron("0 3 * * *", { name = "backup" }, print)`}},
	"after": {{item: `after("1s", print)`}},
	"require": {
		{file: `require "remedy"`, item: `require "handlers"`},
		{
			file: `require "keepalived" local a, b = policy.keepalived, policy.standard`,
			item: `virtual_server_group "g" { "10.0.0.1 80" }
			  virtual_server "group g" { omega = true, quorum_down = "/bin/true" }`,
		},
	},
	"data": {{item: `data.follow "sites" { watch = print }`}},
	"file": {{item: `file.watch(roots, print)`}},
	"metrics": {
		{item: `metrics.counter("orders_total")`},
		{file: `metrics.gauge("queue", "old")`, item: `metrics.gauge("queue", "new")`},
	},
}

// declareNothing lists the other globals. While a policy loads, they only compute or are refused.
var declareNothing = strings.Fields(`sleep spawn wait load options must try
	base64 bytes dns env exec hash http icmp ipvs json log prometheus re store tcp time tls udp url`)

func TestEachGlobalIsListedAsDeclaringOrNot(t *testing.T) {
	for _, g := range globals {
		hasCases := len(declaringCode[g.name]) > 0
		isExempt := slices.Contains(declareNothing, g.name)
		if hasCases == isExempt {
			t.Errorf("add %s to either declaringCode or declareNothing", g.name)
		}
	}
}

func TestWhatAGlobalDeclaresIsRolledBack(t *testing.T) {
	for _, g := range globals {
		for _, c := range declaringCode[g.name] {
			t.Run(g.name, func(t *testing.T) { testRollBack(t, c) })
		}
	}
}

func testRollBack(t *testing.T, c rollbackCase) {
	// Naming _G makes the VM create all modules now, so that their creation is not a change made by the item.
	ld := runMainFile(t, fmt.Sprintf("local all = _G %s\nfunction item() %s end", c.file, c.item))
	before := takeSnapshot(ld)
	checkpoint := ld.checkpoint()
	runItem(t, ld)
	if len(before.changes(takeSnapshot(ld))) == 0 {
		t.Fatalf("%s declares nothing, so there is nothing to roll back", c.item)
	}
	firstJobs := declaredJobNames(ld)

	ld.undo().RollBack(checkpoint)

	for _, change := range before.changes(takeSnapshot(ld)) {
		t.Errorf("%s leaves a change in %s; see package undo", c.item, change)
	}

	// The names of jobs depend on counters that a snapshot cannot see, so the item is run a second time.
	runItem(t, ld)
	secondJobs := declaredJobNames(ld)
	if !slices.Equal(secondJobs, firstJobs) {
		t.Errorf("%s: got the jobs %q after a rollback, want %q", c.item, secondJobs, firstJobs)
	}
}

// runMainFile runs the text as a policy's main file, and returns the loader while it is still loading.
func runMainFile(t *testing.T, text string) *loader {
	t.Helper()
	certificate, _ := luatest.Certificate(t)
	dir := t.TempDir()
	roots := filepath.Join(dir, "roots.pem")
	checktest.Write(t, roots, []byte(certificate))
	checktest.Write(t, filepath.Join(dir, "handlers.lua"), []byte(`on("up", print)`))
	path := filepath.Join(dir, "policy.lua")
	chunk, err := compile.Parse(path, fmt.Appendf(nil, "local roots = %q %s", roots, text))
	if err != nil {
		t.Fatal(err)
	}

	rt, ld := newRuntime(path, chunk, Options{Log: slog.New(slog.DiscardHandler), Allow: luatest.Everything})
	t.Cleanup(func() { rt.VM.Close(context.Background()) })
	rt.Loading.Store(true)
	err = rt.VM.RunMain(t.Context(), chunk.Proto())
	if err != nil {
		t.Fatal(err)
	}
	return ld
}

// runItem calls the Lua function item. Any error ends the test.
func runItem(t *testing.T, ld *loader) {
	t.Helper()
	err := ld.rt.VM.Do(t.Context(), func(L *lua.LState) error {
		_, err := vm.Call(L, L.GetGlobal("item"))
		return err
	})
	if err != nil {
		t.Fatalf("running the item: %v", err)
	}
	if len(ld.mistakes.List) > 0 {
		t.Fatalf("got the configuration errors %v, want none", ld.mistakes.List)
	}
}

// declaredJobNames returns the names of the jobs that the policy has declared so far.
func declaredJobNames(ld *loader) []string {
	var names []string
	for _, job := range ld.jobs {
		names = append(names, job.Name)
	}
	return names
}
