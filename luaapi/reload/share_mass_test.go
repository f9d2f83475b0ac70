//go:build !mutate

package reload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// manyServers is the number of servers that changeMany changes. Sent one by one within their budget, their weights
// would take more than a minute.
const manyServers = 600

// changeMany runs a Lua statement in one task for each of manyServers addresses. The statement sees the virtual server
// as vs, and the address as addr.
func (d *director) changeMany(statement string) {
	d.Helper()
	code := fmt.Sprintf(`
		for i = 1, %d do
		  local addr = ("10.2.%%d.%%d:80"):format(math.floor(i / 100), i %% 100 + 10)
		  spawn(function() %s end)
		end`, manyServers, statement)

	result, err := d.set.engine.Eval(d.Context(), request.Eval{Code: code}, nil)
	must(d, err)
	if result.Error != "" {
		d.Fatal(result.Error)
	}
}

// expectServersWithWeight waits, and then wants a number of servers with a weight above 1 in the director's table.
func (d *director) expectServersWithWeight(wait time.Duration, want, weight int) {
	d.Helper()
	time.Sleep(wait)
	got := strings.Count(d.table()+" ", fmt.Sprintf("=%d ", weight))
	if got != want {
		d.Fatalf("director %s has %d servers with weight %d, want %d", d.name, got, weight, want)
	}
}

func TestExtendedAPeerThatRestartsGetsAllOfManyChanges(t *testing.T) {
	servertest.Extended(t)
	onSite(t, 2, `limits { budget = "1s" } `+idlePair+"vs = web", func(s *site) {
		sender, receiver := s.lb[0], s.lb[1]
		changeDuringRestart := func(statement string) {
			sender.changeMany(statement)
			receiver.kill()
			time.Sleep(time.Second)
			receiver.start()
		}

		changeDuringRestart(`vs:add(addr, { weight = 5 })`)
		receiver.expectServersWithWeight(5*time.Second, manyServers, 5)

		changeDuringRestart(`vs:find(addr).weight = 30`)
		receiver.expectServersWithWeight(35*time.Second, manyServers, 30)

		changeDuringRestart(`vs:remove(addr)`)
		s.expectTables(5*time.Second, allSix)
	})
}
