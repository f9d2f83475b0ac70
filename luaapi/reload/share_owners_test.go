//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/engine/control/request"
)

// onFirstServer has the director's policy call a method of server 1.
func (d *director) onFirstServer(call string) {
	d.load(firstCheckedWeb + onReload("web.servers[1]:"+call))
	time.Sleep(time.Second)
}

func TestShareKeepsAServerOutForEachOwner(t *testing.T) {
	onSite(t, 3, firstCheckedWeb, func(s *site) {
		s.lb[0].maintain(1)
		s.lb[1].onFirstServer("drain()")
		s.forgetTables()
		s.lb[2].restart()
		s.lb[2].onFirstServer("resume()")
		s.expectOnlyTable(time.Minute, withoutFirst)

		s.lb[1].onFirstServer(`drain { owner = "deploy" }`)
		s.lb[2].resume(1)
		s.expectTables(5*time.Second, allSix)
		s.expectNoWrites()
	})
}

func TestShareKeepsAMaintenanceThatWaitedForEtcd(t *testing.T) {
	onSite(t, 2, firstCheckedWeb, func(s *site) {
		s.etcd.Cut("0", true)
		time.Sleep(time.Minute)
		s.lb[0].maintain(1)
		s.lb[1].onFirstServer("drain()")
		s.lb[1].onFirstServer("resume()")
		s.etcd.Cut("0", false)
		s.expectTables(time.Minute, withoutFirst)
		s.expectNoWrites()
	})
}

func TestShareReplicatesCommandsForAServerThatItsSourceHasDropped(t *testing.T) {
	const source = `servers_from = source.lua { every = "1s", allow_empty = true, function()
		return probe("listing") and { "10.1.0.1:80" } or {}
	end },`
	listed := edit(withLongLease(sharedWeb), `real_server "10.1.0.1:80",`, source)
	onSite(t, 2, listed, func(s *site) {
		s.expectTables(5*time.Second, allSix)

		s.lb[0].command(request.Command{Do: request.DoDrain, Server: address(1), Owner: "first"})
		s.expectTables(5*time.Second, withoutFirst)

		s.respond("*:listing", "refused")
		time.Sleep(5 * time.Second)
		s.lb[0].command(request.Command{Do: request.DoDrain, Server: address(1), Owner: "second"})
		s.lb[0].command(request.Command{Do: request.DoResume, Server: address(1), Owner: "first"})
		s.forgetTables()
		s.respond("*:listing", healthy)
		s.expectOnlyTable(time.Minute, withoutFirst)

		s.lb[1].command(request.Command{Do: request.DoResume, Server: address(1), Owner: "second"})
		s.expectTables(5*time.Second, allSix)
		s.expectNoWrites()
	})
}
