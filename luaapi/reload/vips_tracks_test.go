package reload

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/testkit/luatest"
)

func TestTracksMoveBetweenFiles(t *testing.T) {
	const policy = `vrrp "web" { interface = "eth0", id = 51, addresses = "203.0.113.10",
		track = { { check.lua { function() %s end, timeout = "1h" }, name = "app", weight = -5 } } }`
	s := setup{files: files{"a.lua": fmt.Sprintf(policy, `return false, "broken"`)}, allow: luatest.Everything}
	s.simulate(t, func(t *testing.T, b *testbed) {
		want := []vrrp.Tracked{{Name: "app", State: model.StateDown, Reason: "broken", Weight: -5}}
		pass(10 * time.Second)
		expect(t, "tracks before the move", b.active("a.lua").Config().VIPs[0].Track(), want)

		b.remove("a.lua")
		b.write("b.lua", fmt.Sprintf(policy, `sleep "1h"`))
		must(t, b.reloadChanged())

		expect(t, "tracks after the move", b.active("b.lua").Config().VIPs[0].Track(), want)
	})
}
