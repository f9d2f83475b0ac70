package rehearse

import (
	"testing"

	"luavs/docs"
)

func TestAMasterLosesPriorityOnlyForAFarmThatStaysDown(t *testing.T) {
	const probe = `every("1s", function() store.set("priority", vip.priority) end)`
	runStory(t, docs.Snippet(t, "how-to/failover.md", "farms-policy")+probe, `
		local function expect(priority) assert(t:stored "priority" == priority, t:stored "priority") end
		local database = t:server "192.168.1.1:5432"
		t:load "p.lua" t:wait "30s" expect(100)
		database:refuses() t:wait "18s" expect(100)
		t:wait "20s" expect(40)
		database:recovers() t:wait "10s" expect(100)`)
}
