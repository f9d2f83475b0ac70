package keepalived

import (
	"cmp"
	"net"
	"net/mail"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// The notify scripts and the mail of keepalived are imported. FIFOs, and scripts for events that LuaVS lacks, get a note.

var (
	notifyWords = []string{"notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"}
	daemonWords = []string{"startup_script", "shutdown_script"}

	// unmatchedScripts run at events that LuaVS does not have.
	unmatchedScripts = map[string]string{
		"notify_deleted":             "LuaVS runs no script when a reload removes a vrrp; run it yourself then",
		"notify_master_rx_lower_pri": `LuaVS repeats the event "master" after a split brain; start the script from a handler for that event`,
	}
)

// isNotifyWord reports whether [converter.notifications] handles a word of an instance or a sync group.
func isNotifyWord(word string) bool {
	return slices.Contains(notifyWords, word) || unmatchedScripts[word] != "" || word == "notify_priority_changes" || word == "smtp_alert"
}

// notifications writes whom keepalived tells about changes. It stands behind the vrrp that it names.
func (c *converter) notifications() {
	if c.vrrp {
		for _, e := range c.blocks["vrrp_instance"] {
			c.scriptTable("instance "+emit.Quote(e.value(1)), nil, e.inner, notifyWords)
		}
		for _, e := range c.blocks["vrrp_sync_group"] {
			if members := c.declaredMembers(e); len(members) > 0 {
				c.scriptTable("group "+emit.Quote(e.value(1)), members, e.inner, notifyWords)
			}
		}
	}
	global := c.globalSection()
	if !c.keepalivedStays() {
		c.scriptTable("daemon", nil, global.lines, daemonWords)
	}
	c.noteFIFOs(global)
	c.mail(global)
}

// declaredMembers returns the instances of a sync group that exist.
func (c *converter) declaredMembers(group *entry) (names []string) {
	for _, line := range group.inner {
		for _, name := range line.words {
			isNamed := func(e *entry) bool { return e.value(1) == name }
			if line.within == "group" && slices.ContainsFunc(c.blocks["vrrp_instance"], isNamed) {
				names = append(names, name)
			}
		}
	}
	return names
}

// scriptTable writes a call of keepalived.scripts for the lines that begin with one of the words, if there are any.
func (c *converter) scriptTable(call string, members []string, lines []*entry, words []string) {
	var scripts []*entry
	for _, e := range lines {
		if why := unmatchedScripts[e.value(0)]; why != "" {
			write(c.p, e, impossible("%s", why))
		}
		if slices.Contains(words, e.value(0)) {
			scripts = append(scripts, e)
		}
	}
	if len(scripts) == 0 {
		return
	}
	c.p.Line("", "")
	if !c.hasScripts {
		c.p.Line(`local scripts = require "keepalived.scripts"`, "")
		c.hasScripts = true
	}
	c.p.Open("scripts."+call+" {", "")
	if len(members) > 0 {
		c.p.Entry(strings.Join(emit.Texts(members...), ", "), "")
	}
	holds := map[string]*entry{}
	for _, e := range scripts {
		if first := holds[e.value(0)]; first != nil {
			write(c.p, e, leftOut("line %d already sets this, and keepalived uses the first", first.at.Line))
			continue
		}
		made := c.script(e)
		if made.code != "" {
			made.code, holds[e.value(0)] = e.name()+" = "+made.code, e
		}
		if e.value(0) == "startup_script" && made.note == "" {
			made.note, made.level = "LuaVS does not wait for it; if it must finish first, use ExecStartPre in the unit", emit.Changed
		}
		write(c.p, e, made)
	}
	c.p.Close("")
}

// noteFIFOs asks for a decision about each FIFO whose reader would miss events.
func (c *converter) noteFIFOs(global section) {
	hasServers := len(c.blocks["virtual_server"]) > 0
	for _, e := range global.lines {
		word := e.value(0)
		missesVRRP := word == "vrrp_notify_fifo" && c.vrrp
		missesServers := word == "lvs_notify_fifo" && hasServers
		if word == "notify_fifo" || missesVRRP || missesServers {
			write(c.p, e, impossible("LuaVS does not write to FIFOs; let a notify script or an event handler do the work of its reader"))
		}
	}
}

// script converts a line with a script and perhaps its user and group. The code is only the value.
func (c *converter) script(e *entry) result {
	command, behind := commandOf(e)
	if len(command) == 0 {
		return leftOut(noCommand)
	}
	if len(behind) > 0 && !isUserName(behind[0]) {
		return impossible("keepalived never ran it, because it takes %s for a user; delete the line, or write program and arguments in one pair of quotes", behind[0])
	}
	if isShellLine(command) {
		return disabledShellLine
	}
	c.allow(command)
	c.scripts.hasHooks = true
	made := remarkOn(command)
	user := ""
	if len(behind) > 0 {
		user = behind[0]
		c.p.Needs.User(user)
		hasOtherGroup := len(behind) > 1 && behind[1] != user
		if user != c.scriptUser() || hasOtherGroup {
			made.note = cmp.Or(made.note, "it runs as the user "+user+", with that user's groups. If that is meant as an argument, "+
				"keepalived never ran the script: write program and arguments in one pair of quotes")
			made.level = max(made.level, emit.Changed)
		}
	}
	made.code = commandCode(command, user)
	return c.vetted(made, command, user)
}

const smtpPort = "25"

var mailedByNotifier = passedOver("notify.mail reports for the whole policy, if global_defs has recipients and a server")

// mail writes a notifier if keepalived sends mail.
func (c *converter) mail(global section) {
	server := global.line("smtp_server")
	var recipients []string
	for _, e := range global.list("notification_email") {
		recipients = append(recipients, e.words...)
	}
	if !c.sendsMail(global) || server.value(1) == "" || len(recipients) == 0 {
		return
	}
	c.p.Line("", "")
	if slices.ContainsFunc(recipients, isNoMailbox) {
		write(c.p, server, result{note: "no mail will be sent; add notify.mail with recipients such as root@localhost", level: emit.Changed})
		return
	}
	if _, _, err := net.SplitHostPort(server.value(1)); err == nil || strings.ContainsAny(server.value(1), " \t") {
		write(c.p, server, result{note: "no mail will be sent, because keepalived expects a host and a port, separated by a space; write notify.mail", level: emit.Changed})
		return
	}
	var f emit.Fields
	f.Code("to", emit.Texts(recipients...).OneOrList())
	if from := global.line("notification_email_from").value(1); !isNoMailbox(from) {
		f.Text("from", from)
	}
	f.Text("server", net.JoinHostPort(server.value(1), cmp.Or(server.value(2), smtpPort)))
	f.Text("tls", "none")
	c.p.Line("notify.mail "+f.String(), "")
}

func isNoMailbox(text string) bool {
	_, err := mail.ParseAddress(text)
	return err != nil
}

// sendsMail reports whether keepalived mails about something that is imported. Only for real servers is that the default.
func (c *converter) sendsMail(global section) bool {
	alerts := func(block *entry, globalWord string, otherwise bool) bool {
		return sectionOf(block).flag("smtp_alert", global.flag(globalWord, global.flag("smtp_alert", otherwise)))
	}
	ofServer := func(e *entry) bool { return e.isBlock && alerts(e, "smtp_alert_checker", true) }
	ofService := func(e *entry) bool {
		return alerts(e, "smtp_alert_checker", false) || slices.ContainsFunc(e.inner, ofServer)
	}
	ofVRRP := func(e *entry) bool { return c.vrrp && alerts(e, "smtp_alert_vrrp", false) }
	return slices.ContainsFunc(c.blocks["virtual_server"], ofService) ||
		slices.ContainsFunc(slices.Concat(c.blocks["vrrp_instance"], c.blocks["vrrp_sync_group"]), ofVRRP)
}
