package haproxy

import (
	"slices"
	"time"

	"luavs/luaapi/importer/draft"
)

// ipvsIdleTimeout is how long IPVS remembers an idle TCP connection by default. It applies to the whole director,
// so a policy does not change it.
const ipvsIdleTimeout = 15 * time.Minute

// noteIdleTimeout tells how long idle connections last with IPVS.
func (b *backend) noteIdleTimeout(frontend *section) {
	l, idle := b.idleTimeout(frontend)
	switch {
	case idle == 0:
		b.remarks.Note(l.at, draft.Changed, "no timeout: IPVS forgets a connection that is idle for 15 minutes; use TCP keepalives, or ipvsadm --set")
	case idle > ipvsIdleTimeout:
		b.remarks.Note(l.at, draft.Changed, "%s: IPVS forgets a connection that is idle for 15 minutes; use TCP keepalives, or run ipvsadm --set %d 0 0",
			l.name, int(idle.Seconds()))
	case idle < ipvsIdleTimeout:
		b.remarks.Note(l.at, draft.Changed, "%s: IPVS does not close idle connections, but forgets them after 15 minutes", l.name)
	}
}

// idleTimeout returns the timeout that closes an idle connection first, or 0.
func (b *backend) idleTimeout(frontend *section) (*line, time.Duration) {
	timeouts := []*line{b.last("timeout server"), frontend.last("timeout client")}
	if tunnel := b.last("timeout tunnel"); tunnel.name != "" {
		timeouts = []*line{tunnel}
	}
	first, shortest := timeouts[0], time.Duration(0)
	for _, l := range timeouts {
		d := duration(l.at, l.arg(0), &b.remarks)
		isShortest := shortest == 0 || d < shortest
		if d > 0 && isShortest {
			first, shortest = l, d
		}
	}
	return first, shortest
}

// noteRetries tells that a failed connection reaches the client.
func (b *backend) noteRetries() {
	retries, redispatch := b.last("retries"), b.last("option redispatch")
	switch {
	case retries.arg(0) == "0":
	case redispatch.name != "":
		b.remarks.Note(redispatch.at, draft.Changed, "option redispatch: IPVS does not retry on another server, so clients fail until a check notices; observe = true shortens that")
	case retries.name != "":
		b.remarks.Note(retries.at, draft.Changed, "retries: IPVS does not retry; a client that is refused must connect again")
	}
}

// sourceDrain is how long connections may stay on an address that has left DNS. HAProxy has no limit, but drain needs one.
const sourceDrain = "1h"

// drainFormerAddresses keeps connections open when the name of their server gets another address, as HAProxy does.
// The persistence of the virtual server must already be set.
func (b *backend) drainFormerAddresses(s *draft.Service, members []member) {
	first := slices.IndexFunc(members, member.isTemplate)
	if first < 0 || !b.hasServers() {
		return
	}
	if s.Persistence > 0 && !members[first].isChecked {
		b.remarks.Note(members[first].at, draft.Changed, "connections to an address that leaves DNS are now cut at once, because without a "+
			"health check, a drain would keep sticky clients on a dead server; to let them finish, add a check such as check.tcp {}, and set drain to %q", sourceDrain)
		return
	}
	s.Fields.Text("drain", sourceDrain)
	b.remarks.Note(members[first].at, draft.Changed, "connections to an address that leaves DNS are now cut after %s; raise drain if they last longer", sourceDrain)

	// An inherited drain time would keep the connections that shutdown-backup-sessions is meant to cut.
	if slices.ContainsFunc(members, func(m member) bool { return m.shutsDownBackups }) {
		for i := range s.Servers {
			s.Servers[i].Fields.Code("drain", 0)
		}
	}
}
