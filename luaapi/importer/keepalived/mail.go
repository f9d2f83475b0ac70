package keepalived

import (
	"cmp"
	"net"
	"net/mail"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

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
