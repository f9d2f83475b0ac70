package keepalived

import (
	"slices"
	"strings"

	"luavs/luaapi/importer/draft"
)

// vrrpBlocks are the blocks at the top of the file that move to LuaVS with vrrp_instance.
var vrrpBlocks = []string{
	"global_defs", "vrrp_instance", "vrrp_sync_group", "vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file",
	"static_ipaddress", "static_routes", "static_rules", "interface_up_down_delays",
	"track_group", "garp_group", "linkbeat_interfaces", "linkbeat_use_polling", "bfd_instance",
}

// A failover is what a file says about VRRP. It is read as a whole before anything is written, because
// its blocks refer to each other.
type failover struct {
	global    section
	instances map[*entry]*instance
	groups    map[*entry]*syncGroup
	trackers  map[*entry]*tracker
	locals    map[string]bool // names that the policy has
	sync      syncDaemon
}

// A syncGroup is a vrrp_sync_group.
type syncGroup struct {
	section
	head    *entry
	members []*instance
	tracks  []track
	notes   draft.Remarks
}

func readFailover(entries []*entry, global section) *failover {
	f := &failover{
		global: global, instances: map[*entry]*instance{}, groups: map[*entry]*syncGroup{},
		trackers: map[*entry]*tracker{}, locals: map[string]bool{},
	}
	var instances []*instance
	var groups []*syncGroup
	above := trackers{} // keepalived finds only those that are defined before their use
	for _, e := range entries {
		switch word := e.value(0); {
		case word == "vrrp_instance":
			in := readInstance(e, global)
			in.tracks = above.readTracks(in.section, &in.notes)
			f.instances[e], instances = in, append(instances, in)
		case word == "vrrp_sync_group":
			g := &syncGroup{section: sectionOf(e), head: e}
			g.tracks = above.readTracks(g.section, &g.notes)
			f.groups[e], groups = g, append(groups, g)
		case trackKinds[word] != "":
			f.trackers[e] = above.define(e)
		}
	}
	for _, g := range groups {
		g.gather(instances)
	}
	for _, in := range instances {
		in.settleTracks()
	}
	f.sync = readSyncDaemon(global, instances)
	return f
}

// gather finds the members of a group.
func (g *syncGroup) gather(all []*instance) {
	for _, e := range g.list("group") {
		for _, name := range e.words {
			i := slices.IndexFunc(all, func(in *instance) bool { return in.name() == name && in.group == nil })
			if i < 0 {
				g.notes.Note(e.at, draft.LeftOut, "%s: keepalived ignores it, because there is no such vrrp_instance, or it is in a group already", name)
				continue
			}
			all[i].group, g.members = g, append(g.members, all[i])
		}
	}
}

// sharesWeights reports whether the weights in the members of a group count.
func (g *syncGroup) sharesWeights() bool {
	return g.has("sync_group_tracking_weight") || g.has("global_tracking")
}

// vrrpBlock writes one of [vrrpBlocks].
func (c *converter) vrrpBlock(e *entry) {
	switch word := e.value(0); word {
	case "vrrp_instance":
		c.instance(c.failover.instances[e])
	case "vrrp_sync_group":
		g := c.failover.groups[e]
		c.p.Remarks(g.notes)
		c.noteRest(e, g.section, groupWords)
		writeComments(c.p, e.below)
	case "vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file":
		c.declare(c.failover.trackers[e])
	case "global_defs":
		c.globalDefs(e)
	case "static_ipaddress", "static_routes", "static_rules":
		if slices.ContainsFunc(e.inner, func(line *entry) bool { return len(line.words) > 0 }) {
			c.p.Note(e.at, draft.Impossible, "%s: keepalived removes these when it stops; first move them to the network configuration of the host", word)
		}
	case "interface_up_down_delays":
		c.p.Note(e.at, draft.Impossible, "%s: LuaVS follows the interfaces of the addresses immediately; for others, set rise and fall in check.interface", word)
	default:
		c.p.Note(e.at, draft.LeftOut, "%s: it has no effect by itself; left out", e.text)
	}
}

// separate writes an empty line after code. A comment stays with the statement that follows it.
func (c *converter) separate() {
	text := strings.TrimSuffix(c.p.Text(), "\n")
	last := text[strings.LastIndexByte(text, '\n')+1:]
	if last != "" && !strings.HasPrefix(last, "--") {
		c.p.Line("", "")
	}
}
