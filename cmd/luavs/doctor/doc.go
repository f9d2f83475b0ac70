// Package doctor finds out why a director does not serve its clients.
//
// A [Site] is what the director should serve, and [Facts] are what its host is like. [Examine] is a pure function of
// the two. Its rules follow a client's packet: to IPVS, on to a server, and back.
//
// A rule reports a [Problem] only if the facts prove that clients suffer. What may be intended is a [Hint], and a fact
// that could not be read is reported as [Unexamined]. Not finding something proves nothing by itself: it takes failing
// clients, or a [Past] in which that thing has worked.
//
// A fix is safe to run unread: it admits no client that was excluded, and breaks no other virtual server. Any other
// command is part of the advice.
//
// # Limits
//
// The doctor reports these as not examined: XDP programs, tc ingress filters, VRFs, nftables rules for bridges and ARP,
// firewall matches such as IP sets and rate limits, the filters and servers of an fwmark service whose rules name no
// single VIP, the servers of UDP and SCTP, and the return route of servers behind a router. It does not see upstream
// routers, cloud security groups, IPsec policies, legacy ebtables rules, BPF programs attached through tcx, rules that
// overwrite a firewall mark, or routing rules that select by port or incoming interface.
//
// Findings from traffic have these limits:
//
//   - If banned clients are nearly the only ones for a minute, they look like an outage.
//   - A silenced finding can hide others while its clients keep failing.
//   - [ServerRefuses] can be wrong if clients in the subnet of NAT servers fail while a server rejects a banned client.
//   - The connection table shows no firewall marks, so fwmark services with the same servers can hide each other's
//     failures.
//   - Without NAT, clients that are refused or give up within a second look like a SYN flood, unless several clients
//     have connected in the last two minutes.
//   - If a routing rule that selects by port or source delivers the VIP, its removal goes unnoticed.
//   - A sample has 2,000 connections, so it can miss a few failing clients on a busy site.
//   - With the IPVS sysctl secure_tcp = 3 or run_estimation = 0, a dead gateway goes unnoticed.
package doctor
