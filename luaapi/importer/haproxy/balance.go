package haproxy

import (
	"cmp"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

// An algorithm is the argument of the directive balance.
type algorithm string

const (
	roundRobin     algorithm = "roundrobin"
	staticRR       algorithm = "static-rr"
	leastConn      algorithm = "leastconn"
	random         algorithm = "random"
	sourceHash     algorithm = "source"
	firstAvailable algorithm = "first"
)

// balance sets who gets the traffic of a virtual server, which has its servers.
func (b *backend) balance(s *emit.Service, members []member, e entrance) {
	members = withoutRepeats(members)
	algo, stick := b.algorithm(), b.stickiness()
	isSingle := algo == firstAvailable || stick == stickToOne
	s.Scheduler, s.SchedFlags = algo.scheduler()
	if algo == firstAvailable {
		b.noteOrder(members)
	}
	switch stick {
	case stickBySource:
		s.Persistence = b.persistence(members)
	case stickToOne:
		b.weighForSticking(s, algo)
	}
	if b.isDynamic(algo) && !isSingle {
		setSlowStart(s, members)
	}
	b.noteTemplates(members, isSingle)
	if slices.ContainsFunc(members, func(m member) bool { return m.observes }) {
		s.Fields.Code("observe", true)
	}
	fields := b.policyFields(members, algo, stick)
	if preferred := b.preferredServers(s, stick); len(preferred) > 0 {
		fields.Code("use_server", preferred)
	}
	if e.onlyOne {
		fields.Code("only_one", true)
	}
	s.Fields.Code("policy", "policy.haproxy "+fields.String())
	b.noteIdleTimeout(e.frontend)
	b.noteRetries()
}

func (b *backend) algorithm() algorithm {
	l := b.last("balance")
	algo := cmp.Or(algorithm(l.arg(0)), roundRobin)
	switch {
	case algo == "random(1)":
		return roundRobin
	case algo == "random(2)":
		return random
	case l.hashesSource():
		b.remarks.Note(l.at, emit.Changed, "balance %s: each client still keeps one server, but the hash function differs", algo)
		if factor := b.last("hash-balance-factor"); factor.name != "" && factor.arg(0) != "0" {
			b.remarks.Note(factor.at, emit.Impossible, "hash-balance-factor: IPVS does not move clients away from a busy server; remove it, or use leastconn")
		}
		return sourceHash
	case slices.Contains([]algorithm{roundRobin, staticRR, leastConn, random, firstAvailable}, algo):
		return algo
	}
	b.remarks.Note(l.at, emit.Impossible, `balance %s: IPVS has no such scheduler; keep "wrr" to take turns, or use "mh" to hash the client's address`, algo)
	return roundRobin
}

// hashesSource reports whether a balance line hashes the address of the client.
func (l *line) hashesSource() bool {
	isHashOfSource := l.arg(0) == "hash" && l.arg(1) == "src"
	return algorithm(l.arg(0)) == sourceHash || isHashOfSource
}

func (a algorithm) scheduler() (string, ipvs.SchedFlags) {
	name := cmp.Or(args.HAProxySchedulers[string(a)], args.HAProxySchedulers[string(roundRobin)])
	if a == sourceHash {
		return name, ipvs.SchedFlag1
	}
	return name, 0
}

// isDynamic reports whether HAProxy changes weights while it runs, which slowstart depends on.
func (b *backend) isDynamic(algo algorithm) bool {
	isConsistent := b.last("hash-type").arg(0) == "consistent"
	if algo == sourceHash {
		return isConsistent
	}
	return algo != staticRR
}

// noteOrder asks for a decision if balance first does not simply use the first declared server that is up.
func (b *backend) noteOrder(servers []member) {
	var previous member
	for i, m := range servers {
		if m.backup {
			continue
		}
		m.id = cmp.Or(m.id, i+1)
		if m.id < previous.id {
			b.remarks.Note(m.at, emit.Impossible, "balance first: HAProxy prefers the lowest id; declare the real servers in that order")
		}
		if previous.maxConn > 0 {
			b.remarks.Note(previous.at, emit.Impossible, "balance first: clients beyond maxconn no longer overflow to the next server; "+
				`accept that, or replace first with the scheduler "ovf" and the limits as weights`)
		}
		previous = m
	}
}

// policyFields returns the options of policy.haproxy.
func (b *backend) policyFields(members []member, algo algorithm, stick stickiness) (f emit.Fields) {
	b.nameServers(&f, "backups", members, func(m member) bool { return m.backup })
	hasStandIn := slices.ContainsFunc(members, func(m member) bool { return m.standsIn })
	asksForAllBackups := !hasStandIn && b.last("option allbackups").name != "" && len(f) > 0
	if hasStandIn || asksForAllBackups {
		f.Code("all_backups", true)
	}
	if algo == firstAvailable {
		f.Code("first", true)
	}
	if stick == stickToOne {
		f.Code("stick", true)
		b.nameServers(&f, "non_stick", members, func(m member) bool { return m.nonStick })
	}
	b.nameServers(&f, "shutdown_sessions", members, func(m member) bool { return m.shutsDown })
	b.nameServers(&f, "shutdown_backup_sessions", members, func(m member) bool { return m.shutsDownBackups })
	return f
}

// nameServers adds an option of policy.haproxy that names the members with a property, if there are any.
func (b *backend) nameServers(f *emit.Fields, option string, members []member, has func(member) bool) {
	named := slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !has(m) })
	template := slices.IndexFunc(named, member.isTemplate)
	switch {
	case len(named) == 0:
	case len(named) == len(members):
		f.Code(option, true)
	case template >= 0:
		b.remarks.Note(named[template].at, emit.Impossible, "%s of policy.haproxy cannot name discovered servers; declare them as real servers", option)
	default:
		var addrs []string
		for _, m := range named {
			addrs = append(addrs, m.addr.String())
		}
		f.Code(option, emit.Texts(addrs...))
	}
}
