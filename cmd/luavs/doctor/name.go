package doctor

import (
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// A Name identifies a kind of finding. Operators silence findings by name, so names never change.
type Name = status.FindingName

// The names of findings about the host, in the order of a packet's path.
const (
	ModuleMissing    Name = "module-missing"
	ServiceMissing   Name = "service-missing"
	IPv6Disabled     Name = "ipv6-disabled"
	VIPMissing       Name = "vip-missing"
	VIPTentative     Name = "vip-dad-failed"
	VIPUnanswered    Name = "vip-unanswered"
	VIPConflict      Name = "vip-conflict"
	ServerAnswersARP Name = "server-answers-arp"
	InterfaceDown    Name = "interface-down"
	ReversePath      Name = "rp-filter"
	MarkNotSet       Name = "mark-not-set"
	MarkNotLocal     Name = "mark-not-local"
	MarkLoops        Name = "mark-loops"
	FirewallDrops    Name = "firewall-drops"
	FirewallDNAT     Name = "firewall-dnat"
	FirewallDropsFIN Name = "firewall-drops-fin"
	SloppyTCPOff     Name = "sloppy-tcp-off"
	SloppySCTPOff    Name = "sloppy-sctp-off"
	FTPData          Name = "ftp-data"
	ConntrackFull    Name = "conntrack-full"
	FewBuckets       Name = "conn-tab-bits"
	BackupOnly       Name = "backup-only"
	DirectorsLoop    Name = "directors-loop"
	ClientsStuck     Name = "clients-stuck"
	DefenseDrops     Name = "drop-packet"
	NoServer         Name = "no-server"
	HashWeights      Name = "sh-weights"
	NoRouteToServer  Name = "no-route-to-server"
	ServerNotOnLink  Name = "server-not-on-link"
	NeighbourSilent  Name = "neighbour-silent"
	NeighbourWrong   Name = "neighbour-wrong"
	NeighboursFull   Name = "neighbour-table-full"
	ServerAddress    Name = "server-address"
	ServerSilent     Name = "server-silent"
	ServerRefuses    Name = "server-refuses"
	ServerIgnoresVIP Name = "server-ignores-vip"
	PathMTU          Name = "mtu"
	SNATUntracked    Name = "snat-without-conntrack"
	SNATUnderDR      Name = "snat-under-dr"
	DNATUntracked    Name = "dnat-without-conntrack"
	OnePacketNAT     Name = "one-packet-nat"
	ServerGateway    Name = "server-gateway"
	ForwardingOff    Name = "forwarding-off"
	AcceptLocal      Name = "accept-local"
	SendRedirects    Name = "send-redirects"
	NoRouteToClient  Name = "no-route-to-client"
	ClientOnDirector Name = "client-on-director"
	NotPersistent    Name = "sysctl-not-persistent"
	NotExamined      Name = "not-examined"
)

// The names of findings about the traffic between directors.
const (
	FirewallDropsVRRP  Name = "firewall-drops-vrrp"
	FirewallDropsSync  Name = "firewall-drops-sync"
	FirewallDropsShare Name = "firewall-drops-share"
	SyncRefreshOff     Name = "sync-refresh-off"
)

// Names returns the names of all findings, sorted. They are kinds of problems, so a new one needs an entry in
// engine/model/problem/kinds.go, besides its row in kinds.
func Names() (all []Name) {
	for _, name := range problem.FindingNames() {
		all = append(all, Name(name))
	}
	return all
}
