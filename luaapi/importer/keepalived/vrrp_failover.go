package keepalived

import (
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// A failover is what a file says about VRRP. It is read as a whole before anything is written, because
// its blocks refer to each other.
type failover struct {
	instances map[*entry]*instance
	groups    map[*entry]*syncGroup
	trackers  map[*entry]*tracker
	locals    map[string]bool // names that the policy has
}

// A syncGroup is a vrrp_sync_group.
type syncGroup struct {
	section
	head    *entry
	members []*instance
	tracks  []track
	notes   emit.Remarks
}

func readFailover(entries []*entry, global section) *failover {
	f := &failover{
		instances: map[*entry]*instance{}, groups: map[*entry]*syncGroup{},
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
	return f
}

// gather finds the members of a group.
func (g *syncGroup) gather(all []*instance) {
	for _, e := range g.list("group") {
		for _, name := range e.words {
			i := slices.IndexFunc(all, func(in *instance) bool { return in.name() == name && in.group == nil })
			if i < 0 {
				g.notes.Note(e.at, emit.LeftOut, "group %s: keepalived ignores it, because there is no such vrrp_instance, or it is in a group already", name)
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

// vrrpBlock writes a block at the top of the file that moves to LuaVS with vrrp_instance.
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
	case "interface_up_down_delays":
		c.p.Note(e.at, emit.Impossible, "%s: LuaVS follows the interfaces of the addresses immediately; for others, set rise and fall in check.interface", word)
	default:
		c.noteUnknown(e, nil)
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
