package doctor

import (
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// Each kind of finding has a name, and a row that says what it rests on and how directly it names a cause.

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

// A basis says what a kind of finding rests on.
type basis int

const (
	// observed findings rest on something that was found: a setting, a rule, an answer or failing clients.
	observed basis = iota + 1

	// inferred findings rest on not finding something. The network may do without it in a way that LuaVS cannot read,
	// so they are hints unless their rule gives a [Confidence].
	inferred
)

// A kind is what all findings with one name have in common.
type kind struct {
	basis      basis
	directness directness

	// meaning says in a sentence what is wrong. The list in docs/reference/problems.md is generated from it.
	meaning string
}

// kinds has a row for each name of a finding.
var kinds = map[Name]kind{
	VIPMissing:       {inferred, cause, "No address or local route delivers the VIP."},
	MarkNotSet:       {inferred, cause, "No rule sets the firewall mark."},
	MarkNotLocal:     {inferred, cause, "Marked packets have no local route."},
	NoRouteToServer:  {inferred, cause, "The route to a server is missing or blocked."},
	NeighbourSilent:  {inferred, cause, "A server or router does not answer ARP or neighbour discovery."},
	ServerSilent:     {inferred, guess, "A server answers no TCP probe."},
	ServerIgnoresVIP: {inferred, guess, "A server lacks the VIP or the tunnel, or drops forwarded packets."},
	ServerGateway:    {inferred, guess, "A NAT server does not respond through the director."},
	NoRouteToClient:  {inferred, cause, "The director has no route to a client."},
	NotPersistent:    {inferred, cause, "No file in `sysctl.d` sets a sysctl that clients rely on."},

	ModuleMissing:        {observed, cause, "IPVS, a scheduler or a persistence engine cannot be loaded."},
	ServiceMissing:       {observed, cause, "The virtual server is not in the IPVS table."},
	IPv6Disabled:         {observed, cause, "An IPv6 VIP is missing, and an interface has `disable_ipv6`."},
	VIPTentative:         {observed, cause, "Duplicate address detection has disabled the VIP."},
	VIPUnanswered:        {observed, cause, "The director does not answer ARP or neighbour discovery for the VIP."},
	VIPConflict:          {observed, cause, "Another host answers for the VIP."},
	ServerAnswersARP:     {observed, cause, "A real server answers for the VIP."},
	InterfaceDown:        {observed, cause, "An interface is down or has no carrier."},
	ReversePath:          {observed, cause, "Reverse path filtering drops clients."},
	MarkLoops:            {observed, cause, "The local route for a firewall mark also captures forwarded packets."},
	FirewallDrops:        {observed, cause, "A firewall rule drops requests or responses."},
	FirewallDNAT:         {observed, cause, "A firewall rule diverts the traffic."},
	FirewallDropsFIN:     {observed, cause, "The firewall drops FINs, so closed connections delay a drain."},
	SloppyTCPOff:         {observed, cause, "`announce` lacks `sloppy_tcp`, so connections that move here are reset."},
	SloppySCTPOff:        {observed, cause, "Several VIPs share an SCTP port without `sloppy_sctp`."},
	FTPData:              {observed, cause, "FTP data connections do not reach their server."},
	ConntrackFull:        {observed, cause, "The conntrack table is at least 90% full."},
	FewBuckets:           {observed, cause, "The connection hash table is too small."},
	BackupOnly:           {observed, cause, "The master forwards nothing, because of `backup_only`."},
	DirectorsLoop:        {observed, cause, "Packets may loop between directors that are also real servers."},
	ClientsStuck:         {observed, cause, "UDP or SCTP clients stay on a server that has left rotation."},
	DefenseDrops:         {observed, cause, "The overload defence `drop_packet` is dropping packets."},
	NoServer:             {observed, cause, "Every server has weight 0 or is full."},
	HashWeights:          {observed, cause, "The weights for `sh` add up to more than 256."},
	ServerNotOnLink:      {observed, cause, "A direct routing server is behind a router."},
	NeighbourWrong:       {observed, cause, "A permanent neighbour entry has the wrong MAC address."},
	NeighboursFull:       {observed, cause, "The neighbour table is at least 90% full."},
	ServerAddress:        {observed, cause, "The forwarding method cannot reach the declared address or port."},
	ServerRefuses:        {observed, cause, "A server rejects the forwarded packets."},
	PathMTU:              {observed, cause, "Full-size packets do not fit the tunnel or link."},
	SNATUntracked:        {observed, cause, "A source NAT rule needs `net.ipv4.vs.conntrack=1`."},
	SNATUnderDR:          {observed, cause, "A source NAT rule also applies to direct routing."},
	DNATUntracked:        {observed, cause, "A DNAT rule needs `net.ipv4.vs.conntrack=1`."},
	OnePacketNAT:         {observed, cause, "With `one_packet`, IPVS does not translate NAT responses."},
	ForwardingOff:        {observed, cause, "IP forwarding is off."},
	AcceptLocal:          {observed, cause, "The director drops responses that servers send from the VIP."},
	SendRedirects:        {observed, cause, "ICMP redirects may tell NAT servers to bypass the director."},
	ClientOnDirector:     {observed, cause, "The client is the director itself, with direct routing or a tunnel."},
	NotExamined:          {observed, cause, "Something could not be read or probed."},
	FirewallDropsVRRP:    {observed, cause, "The firewall drops VRRP."},
	SyncRefreshOff:       {observed, cause, "`sync` lacks periodic refresh, so a failover resets quiet connections."},
	FirewallDropsSync:    {observed, cause, "The firewall drops the traffic of `sync`."},
	FirewallDropsShare:   {observed, cause, "The firewall drops the traffic of `share`."},
	NATReturnPath:        {observed, symptom, "A NAT server's responses bypass the director, or are lost after it."},
	ClientInServerSubnet: {observed, symptom, "NAT servers reply directly to clients in their own subnet."},
	HandshakesIncomplete: {observed, symptom, "Clients complete no handshake with a direct routing or tunnel server."},
}
