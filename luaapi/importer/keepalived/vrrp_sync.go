package keepalived

import (
	"slices"
	"strconv"

	"luavs/luaapi/importer/draft"
)

// A syncDaemon is lvs_sync_daemon, or the older lvs_sync_daemon_interface.
type syncDaemon struct {
	line    *entry
	owner   *instance    // the one that it names, or else the first; nil: there is no daemon
	id      int          // the sync ID
	isOwnID bool         // the line sets it
	options draft.Fields // of ipvs.ensure_daemon
}

var syncOptions = map[string]string{"maxlen": "max_len", "port": "port", "ttl": "ttl"}

func readSyncDaemon(global section, all []*instance) (d syncDaemon) {
	for _, in := range all {
		if e := in.line("lvs_sync_daemon_interface"); e.value(1) != "" && d.owner == nil {
			d = syncDaemon{line: e, owner: in, id: in.id}
		}
	}
	lines := global.all("lvs_sync_daemon")
	if len(lines) == 0 || lines[0].value(1) == "" {
		return d
	}
	d = syncDaemon{line: lines[0], owner: all[0]}
	name := d.readOptions()
	if name == "" {
		return d
	}
	i := slices.IndexFunc(all, func(in *instance) bool { return in.name() == name })
	if i < 0 {
		all[0].notes.Note(d.line.at, draft.LeftOut, "%s: keepalived ignores it, because there is no vrrp_instance %s", d.line.text, name)
		return syncDaemon{}
	}
	d.owner = all[i]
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

// isPlain reports whether the field sync can stand for the daemon. It has no options, and uses the id of its vrrp.
func (d syncDaemon) isPlain() bool {
	return len(d.options) == 0 && (!d.isOwnID || d.id == d.owner.id)
}

// syncDaemon writes what the field sync does not say.
func (c *converter) syncDaemon(d syncDaemon) {
	if d.isPlain() {
		if d.id != d.owner.id {
			c.p.Note(d.line.at, draft.Changed, "%s: the sync ID is %d now; add id %[2]d on the other directors, or their connections are not copied here", d.line.text, d.owner.id)
		}
		return
	}
	var f draft.Fields
	f.Code("role", "role")
	f.Text("interface", d.line.value(1))
	f.Number("sync_id", d.id)
	c.separate()
	c.p.Line("local function start_sync_daemons()", d.line.comment)
	c.p.Line(`  for _, role in ipairs { "master", "backup" } do`, "")
	c.p.Line("    ipvs.ensure_daemon "+append(f, d.options...).String(), "")
	c.p.Line("  end", "")
	c.p.Line("end", "")
	c.p.Line(`on({ "start", "reload" }, start_sync_daemons)`, "")
}
