package policy

import (
	"maps"
	"math"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/modules/sourcelib"
)

// minTagSweep is how many tables of tags a virtual server may accumulate before [runtime.sweepTags] first cleans up.
const minTagSweep = 1024

// serviceTags holds the tags of the real servers of one virtual server. The VM lock guards it.
type serviceTags struct {
	servers map[netip.AddrPort]*serverTags

	// sweepAt is the size of servers at which the entries of removed servers are next deleted.
	sweepAt int
}

// serverTags is the value of rs.tags for one real server.
type serverTags struct {
	// table is shared by all Lua objects for the server and is updated in place, so that it keeps what Lua code writes.
	table *lua.LTable

	// listed are those tags in table that come from service discovery or from vs:add.
	listed model.Tags
}

// tagsIn returns the entry of a virtual server in rt.tags, and creates it if necessary.
func (rt *runtime) tagsIn(service ipvs.ServiceKey) *serviceTags {
	if rt.tags[service] == nil {
		undo.SaveEntry(rt.VM.Undo(), rt.tags, service)
		rt.tags[service] = &serviceTags{servers: map[netip.AddrPort]*serverTags{}, sweepAt: minTagSweep}
	}
	return rt.tags[service]
}

// setTags makes table the value of rs.tags for all Lua objects of a server.
func (rt *runtime) setTags(rs *realServer, table *lua.LTable) *serverTags {
	tags := &serverTags{table: table}
	servers := rt.tagsIn(rs.service).servers
	undo.SaveEntry(rt.VM.Undo(), servers, rs.dest.Addr)
	servers[rs.dest.Addr] = tags
	rt.VM.Hold(tags, table)
	return tags
}

// tagsOf implements rs.tags. It returns the same table each time for a server, which is empty if it has no tags.
func (rt *runtime) tagsOf(L *lua.LState, rs *realServer) lua.LValue {
	if rs.tags != nil {
		return rs.tags
	}

	tags := rt.tagsIn(rs.service).servers[rs.dest.Addr]
	if tags == nil {
		rt.sweepTags(L, rs.service)
		// L.NewTable would preallocate kilobytes for each server.
		table := L.CreateTable(0, 1)
		tags = rt.setTags(rs, table)
		tags.update(rs.listedTagsAtCreation)
	}
	if listed, known := rs.listedTags(L); known {
		tags.update(listed)
	}
	return tags.table
}

// listedTags returns the tags that the engine has for a server now. Unlike [realServer.current], it raises no error if
// the state is unavailable, because rs.tags can be read at any time. It reports that the tags are unknown instead.
func (rs *realServer) listedTags(L *lua.LState) (tags model.Tags, known bool) {
	sv := rs.view
	showsCurrentState := sv == nil && !rs.isSnapshot
	if showsCurrentState && !rs.rt.Loading.Load() {
		_, sv = rs.rt.findServer(L, rs.service, rs.dest.Addr)
	}
	if sv == nil {
		return "", false
	}
	return sv.Tags, true
}

// update replaces the previously listed tags in the table with new ones, and leaves its other fields alone.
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

// sweepTags deletes the tags of servers that a virtual server no longer has. Otherwise a registry that keeps listing
// new addresses would use up the policy's memory. To keep the cost low, it does so only when the number of entries has
// doubled since the last sweep.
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

// declaredTags returns the tags of declared servers by address, so that operator commands can select servers by tag. It
// omits values that are not [isSelectable], and returns nil if no server has tags.
func declaredTags(servers []*realServer) map[netip.AddrPort]model.Tags {
	var byAddr map[netip.AddrPort]model.Tags
	for _, rs := range servers {
		if rs.tags == nil {
			continue
		}
		values := sourcelib.PlainTags(rs.tags).(map[string]any)
		maps.DeleteFunc(values, func(_ string, value any) bool { return !isSelectable(value) })

		// NewTags fails only for values that JSON cannot represent, and those have just been deleted.
		tags, _ := model.NewTags(values)
		if byAddr == nil {
			byAddr = map[netip.AddrPort]model.Tags{}
		}
		byAddr[rs.dest.Addr] = tags
	}
	return byAddr
}

// isSelectable reports whether the value of a tag is a string, a boolean or a finite number.
func isSelectable(tag any) bool {
	switch v := tag.(type) {
	case string, bool:
		return true
	case float64:
		return !math.IsNaN(v) && !math.IsInf(v, 0)
	}
	return false
}

// tagText implements tag_text(VALUE), which returns [model.TagText] of a number or a boolean, and any other value
// unchanged.
func tagText(L *lua.LState) int {
	value := L.Get(1)
	if value.Type() == lua.LTNumber || value.Type() == lua.LTBool {
		value = lua.LString(model.TagText(sourcelib.PlainTags(value)))
	}
	L.Push(value)
	return 1
}
