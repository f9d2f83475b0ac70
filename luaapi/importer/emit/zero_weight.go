package emit

import (
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

// This file says where LuaVS removes a server that keepalived or ldirectord would keep at weight 0, so that both
// importers report the same rule as the engine applies.

// ZeroWeightDifference returns the text of a note for a virtual server that keeps idle servers at weight 0, or "" if
// LuaVS does the same. It assumes the default sysctls, because the import may run on another machine.
func ZeroWeightDifference(s ipvs.Service) string {
	const removes = "LuaVS removes such a server instead of keeping it at weight 0, because "
	withoutTemplates := hostcheck.Sysctls{ExpireTemplates: true}
	switch {
	case hostcheck.RefusesClients(s):
		return removes + "the scheduler " + s.Scheduler + " would refuse its clients"
	case withoutTemplates.KeepsClients(s):
		return removes + "its " + s.Protocol.String() + " clients would stay with it"
	case hostcheck.Sysctls{}.KeepsClients(s):
		return removes + "persistence would return its clients to it; to keep it, set net.ipv4.vs.expire_quiescent_template=1"
	}
	return ""
}
