//go:build !race

package simulate

import (
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

const startProduction = `
	t:file("secrets.yaml", "{ pager_url: 'https://pagerduty.test/', pager_key: KEY, chat_url: 'https://chat.test/' }")
	t:file("sorry.html", "Sorry")
	t:file("/proc/sys/net/ipv4/ip_forward", "1")
	t:answer("exec.run", {}, { after = "5s" })
	t:load "p.lua" t:wait "40s"`

func TestTheProductionRemedyKeepsItsAttemptsWhenItGetsItsName(t *testing.T) {
	servertest.Slow(t)
	const name = `name    = "repair",`
	named := read(t, "../../../examples/production/policy.lua")
	unnamed := strings.Replace(named, name, "--[[name]]", 1)

	runStory(t, unnamed, startProduction+`
		t:server("web1"):hangs() t:wait "20m"
		t:expect_called("exec.run", {}, 3)
		t:edit("--[[name]]", '`+name+`') t:wait "5m"
		t:restart() t:wait "5m"
		t:expect_called("exec.run", {}, 3)`)
}
