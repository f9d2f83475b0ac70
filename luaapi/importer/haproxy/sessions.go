package haproxy

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"luavs/luaapi/importer/emit"
)

// ipvsIdleTimeout is how long IPVS remembers an idle TCP connection by default. It applies to the whole director,
// so a policy does not change it.
const ipvsIdleTimeout = 15 * time.Minute

// noteIdleTimeout tells how long idle connections last with each data plane.
func (b *backend) noteIdleTimeout(frontend *section) {
	server, client, tunnel := b.last("timeout server", "srvtimeout"), frontend.last("timeout client", "clitimeout"), b.last("timeout tunnel")
	timeouts := []*line{server, client}
	if tunnel.name != "" {
		timeouts = []*line{tunnel}
	}
	l, idle := b.shortest(timeouts)
	if idle == 0 {
		b.remarks.Note(l.at, emit.Changed, "no timeout: IPVS forgets a connection that is idle for 15 minutes; use TCP keepalives, or ipvsadm --set; "+
			"the built-in proxy needs neither")
		return
	}
	seconds := int(math.Ceil(idle.Seconds()))
	withIPVS := "IPVS does not close idle connections, but forgets them after 15 minutes"
	if idle > ipvsIdleTimeout {
		withIPVS = fmt.Sprintf("IPVS forgets a connection that is idle for 15 minutes, so use TCP keepalives, or run ipvsadm --set %d 0 0", seconds)
	}
	names := slices.DeleteFunc([]string{client.name, server.name, tunnel.name}, func(name string) bool { return name == "" })
	b.remarks.Note(l.at, emit.Changed, "%s: %s; the built-in proxy closes idle connections only with ipvs.timeouts { tcp = %d }, "+
		"which applies to all virtual servers (docs/migration/haproxy.md)", strings.Join(names, ", "), withIPVS, seconds)
}

// shortest returns the timeout that closes an idle connection first, or 0.
func (b *backend) shortest(timeouts []*line) (*line, time.Duration) {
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

// noteRetries tells what each data plane does about a failed connection.
func (b *backend) noteRetries() {
	const withProxy = "the built-in proxy tries up to two other servers"
	retries, redispatch := b.last("retries"), b.last("option redispatch")
	switch {
	case retries.arg(0) == "0":
	case redispatch.name != "":
		b.remarks.Note(redispatch.at, emit.Changed, "option redispatch: IPVS does not retry on another server, so clients fail until a check notices; observe = true shortens that; %s", withProxy)
	case retries.name != "":
		b.remarks.Note(retries.at, emit.Changed, "retries: IPVS does not retry; a client that is refused must connect again; %s", withProxy)
	}
}

// sourceDrain is how long connections may stay on an address that has left DNS. HAProxy has no limit, but drain needs one.
const sourceDrain = "1h"

// drainFormerAddresses keeps connections open when the name of their server gets another address, as HAProxy does.
// The persistence of the virtual server must already be set.
func (b *backend) drainFormerAddresses(s *emit.Service, members []member) {
	first := slices.IndexFunc(members, member.isTemplate)
	if first < 0 || !b.hasServers() {
		return
	}
	if s.Persistence > 0 && !members[first].isChecked {
		b.remarks.Note(members[first].at, emit.Changed, "connections to an address that leaves DNS are now cut at once, because without a "+
			"health check, a drain would keep sticky clients on a dead server; to let them finish, add a check such as check.tcp {}, and set drain to %q", sourceDrain)
		return
	}
	s.Fields.Text("drain", sourceDrain)
	b.remarks.Note(members[first].at, emit.Changed, "connections to an address that leaves DNS are now cut after %s; raise drain if they last longer", sourceDrain)

	// An inherited drain time would keep the connections that shutdown-backup-sessions is meant to cut.
	if slices.ContainsFunc(members, func(m member) bool { return m.shutsDownBackups }) {
		for i := range s.Servers {
			s.Servers[i].Fields.Code("drain", 0)
		}
	}
}
