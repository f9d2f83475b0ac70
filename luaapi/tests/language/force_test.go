package language_test

import (
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/policytest"
)

func TestAForceOverrulesARegistryAndEvictsNoDoubtedServer(t *testing.T) {
	const policy = `
web = virtual_server "10.0.0.1:80" { servers_from = source.lua { every = "2s", function()
  return {
    { "192.168.0.1:80", name = "web1", state = "drain", failing = true },
    { "192.168.0.2:80", name = "web2", state = "drain", failing = true, doubt = "agent" },
  }
end } }`
	const serving = `return tostring(web:find("web1").serving) .. " " .. tostring(web:find("web2").serving)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)
		l.ExpectLua("serving at first", serving, "false true")

		l.Order(request.Command{Do: request.DoForce, Server: "web1", For: "1h"})
		l.Advance(time.Minute)

		l.ExpectLua("serving during the force", serving, "true true")
	})
}
