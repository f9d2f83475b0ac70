package keepalived

import (
	"slices"
	"strconv"

	"luavs/luaapi/importer/emit"
)

// A syncDaemon is lvs_sync_daemon, or the older lvs_sync_daemon_interface.
type syncDaemon struct {
	line        *entry      // nil: there is no daemon
	owner       *instance   // the one that it names, or else the first; nil: there is none
	followsVRRP bool        // keepalived runs only the role that the owner has
	id          int         // the sync ID
	isOwnID     bool        // the line sets it
	options     emit.Fields // of ipvs.ensure_daemon
}

var syncOptions = map[string]string{"maxlen": "max_len", "port": "port", "ttl": "ttl"}

// readSyncDaemon returns the daemon that keepalived runs, which is the first in the file.
func (c *converter) readSyncDaemon(entries []*entry) syncDaemon {
	var instances []*instance
	var declared []syncDaemon
	for _, block := range entries {
		switch block.value(0) {
		case "global_defs":
			for _, e := range sectionOf(block).all("lvs_sync_daemon") {
				declared = append(declared, syncDaemon{line: e})
			}
		case "vrrp_instance":
			in := c.failover.instances[block]
			instances = append(instances, in)
			for _, e := range in.all("lvs_sync_daemon_interface") {
				// Unlike lvs_sync_daemon, this keyword does not take the router ID for the sync ID.
				declared = append(declared, syncDaemon{line: e, owner: in, followsVRRP: true})
			}
		}
	}
	declared = slices.DeleteFunc(declared, func(d syncDaemon) bool { return d.line.value(1) == "" })
	if len(declared) == 0 {
		return syncDaemon{}
	}
	first := declared[0]
	for _, later := range declared[1:] {
		c.p.Note(later.line.at, emit.LeftOut, "%s: line %d already sets this, and keepalived uses the first; left out", later.line.text, first.line.at.Line)
	}
	if first.owner != nil {
		return first
	}
	return c.globalSyncDaemon(first.line, instances)
}

// globalSyncDaemon reads a line lvs_sync_daemon.
func (c *converter) globalSyncDaemon(line *entry, all []*instance) syncDaemon {
	d := syncDaemon{line: line}
	name := d.readOptions()
	if len(all) > 0 {
		d.owner = all[0]
	}
	if name == "" {
		return d
	}
	i := slices.IndexFunc(all, func(in *instance) bool { return in.name() == name })
	if i < 0 {
		c.p.Note(line.at, emit.Changed, "%s: keepalived ignores it, because there is no vrrp_instance %s", line.text, name)
		return syncDaemon{}
	}
	d.owner, d.followsVRRP = all[i], true
	if !d.isOwnID {
		d.id = d.owner.id
	}
	return d
}

// readOptions returns the instance that the line names. That and the ID may also come first without a keyword.
func (d *syncDaemon) readOptions() (instance string) {
	const instancePlace, idPlace = 2, 3
	e := d.line
	setID := func(text string) {
		if id, err := strconv.ParseUint(text, 10, 8); err == nil {
			d.id, d.isOwnID = int(id), true
		}
	}
	for i := instancePlace; i < len(e.words); i++ {
		switch word := e.words[i]; {
		case word == "inst":
			i++
			instance = e.value(i)
		case word == "id":
			i++
			setID(e.value(i))
		case word == "group":
			i++
			d.options.Text("group", e.value(i))
		case syncOptions[word] != "":
			i++
			if n, err := strconv.ParseUint(e.value(i), 10, 16); err == nil {
				d.options.Number(syncOptions[word], int(n))
			}
		case i == instancePlace:
			instance = word
		case i == idPlace:
			setID(word)
		}
	}
	return instance
}

// isPlain reports whether the field sync can stand for the daemon. That field belongs to a vrrp, and has no options.
func (d syncDaemon) isPlain() bool {
	return d.owner != nil && len(d.options) == 0
}

// fieldsOf returns the fields that the daemon adds to an instance. They keep the sync ID, because a backup ignores the
// connections of a master with another one.
func (d syncDaemon) fieldsOf(in *instance) emit.Fields {
	if d.owner != in || !d.isPlain() {
		return nil
	}
	var f emit.Fields
	f.Text("sync", d.line.value(1))
	if d.id != in.id {
		f.Code("sync_id", d.id)
	}
	return f
}

// syncDaemon writes a daemon for which the field sync cannot stand.
func (c *converter) syncDaemon(d syncDaemon) {
	if d.line == nil || d.isPlain() {
		return
	}
	var f emit.Fields
	f.Code("role", "role")
	f.Text("interface", d.line.value(1))
	f.Code("sync_id", d.id)
	c.separate()
	if d.followsVRRP {
		c.p.Note(d.line.at, emit.Changed, "%s: the sync ID stays %d, but both sync daemons now run on each director; "+
			"leave net.ipv4.vs.backup_only at 0, or the kernel forwards nothing", d.line.text, d.id)
	}
	c.p.Line("local function start_sync_daemons()", d.line.comment)
	c.p.Line(`  for _, role in ipairs { "master", "backup" } do`, "")
	c.p.Line("    ipvs.ensure_daemon "+append(f, d.options...).String(), "")
	c.p.Line("  end", "")
	c.p.Line("end", "")
	c.p.Line(`on({ "start", "reload" }, start_sync_daemons)`, "")
}
