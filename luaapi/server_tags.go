package luaapi

import (
	"maps"
	"math"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/sources"
	"luavs/luaapi/internal/undo"
)

// minTagSweep is how many tables of tags a virtual server has before those of former servers are dropped.
const minTagSweep = 1024

// serviceTags has the tags of the servers of one virtual server. The VM lock guards it.
type serviceTags struct {
	servers map[netip.AddrPort]*serverTags
	sweepAt int // the size at which former servers are dropped next
}

// serverTags is the value of rs.tags. The table stays the same, so that it keeps what code writes to it.
type serverTags struct {
	table  *lua.LTable
	listed model.Tags // those in the table that come from a source or vs:add
}

// tagsIn returns the tags of a virtual server's servers.
func (rt *runtime) tagsIn(service ipvs.ServiceKey) *serviceTags {
	if rt.tags[service] == nil {
		undo.SaveEntry(rt.VM.Undo(), rt.tags, service)
		rt.tags[service] = &serviceTags{servers: map[netip.AddrPort]*serverTags{}, sweepAt: minTagSweep}
	}
	return rt.tags[service]
}

// setTags makes a table the tags of a server.
func (rt *runtime) setTags(rs *realServer, table *lua.LTable) *serverTags {
	tags := &serverTags{table: table}
	servers := rt.tagsIn(rs.service).servers
	undo.SaveEntry(rt.VM.Undo(), servers, rs.dest.Addr)
	servers[rs.dest.Addr] = tags
	rt.VM.Hold(tags, table)
	return tags
}

// tagsOf returns the tags of a server: always the same table, empty if it has none.
func (rt *runtime) tagsOf(L *lua.LState, rs *realServer) lua.LValue {
	if rs.tags != nil {
		return rs.tags
	}
	tags := rt.tagsIn(rs.service).servers[rs.dest.Addr]
	if tags == nil {
		rt.sweepTags(L, rs.service)
		tags = rt.setTags(rs, L.CreateTable(0, 1)) // NewTable would take kilobytes for each server
		tags.update(rs.listed)
	}
	if listed, known := rs.listedTags(L); known {
		tags.update(listed)
	}
	return tags.table
}

// listedTags returns the tags with which a server is added or listed now. Unlike other state they can be read at
// any time, so they may be unknown.
func (rs *realServer) listedTags(L *lua.LState) (tags model.Tags, known bool) {
	sv := rs.view
	if sv == nil && !rs.frozen && !rs.rt.Loading.Load() {
		if v, err := rs.rt.view(L, rs.service); err == nil {
			sv = v.Server(rs.dest.Addr)
		}
	}
	if sv == nil {
		return "", false
	}
	return sv.Tags, true
}

// update replaces the listed tags in the table.
func (t *serverTags) update(listed model.Tags) {
	if listed == t.listed {
		return
	}
	for name := range t.listed.Values() {
		t.table.RawSetString(name, lua.LNil)
	}
	for name, value := range listed.Values() {
		switch v := value.(type) {
		case string:
			t.table.RawSetString(name, lua.LString(v))
		case float64:
			t.table.RawSetString(name, lua.LNumber(v))
		case bool:
			t.table.RawSetString(name, lua.LBool(v))
		}
	}
	t.listed = listed
}

// sweepTags drops the tags of former servers whenever the number of tables has doubled. Otherwise a registry
// that keeps listing new addresses would use up the policy's memory.
func (rt *runtime) sweepTags(L *lua.LState, service ipvs.ServiceKey) {
	all := rt.tagsIn(service)
	if len(all.servers) < all.sweepAt || rt.Loading.Load() {
		return
	}
	v, err := rt.view(L, service)
	if err != nil {
		return
	}
	for addr, tags := range all.servers {
		if v.Server(addr) == nil {
			delete(all.servers, addr)
			rt.VM.Release(tags)
		}
	}
	all.sweepAt = max(minTagSweep, 2*len(all.servers))
}

// declaredTags returns the tags by which commands can select declared servers: strings, numbers and booleans.
func declaredTags(servers []*realServer) (all map[netip.AddrPort]model.Tags) {
	for _, rs := range servers {
		if rs.tags == nil {
			continue
		}
		values := sources.PlainTags(rs.tags).(map[string]any)
		maps.DeleteFunc(values, func(_ string, value any) bool { return !isSelectable(value) })
		if all == nil {
			all = map[netip.AddrPort]model.Tags{}
		}
		all[rs.dest.Addr], _ = model.NewTags(values) // JSON has a form for all that are left
	}
	return all
}

func isSelectable(tag any) bool {
	switch v := tag.(type) {
	case string, bool:
		return true
	case float64:
		return !math.IsNaN(v) && !math.IsInf(v, 0)
	}
	return false
}
