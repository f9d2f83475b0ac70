package doctor

import (
	"fmt"
	"slices"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// udpResponds says whether the protocols on some well-known UDP ports have responses.
var udpResponds = map[uint16]bool{
	53: true, 88: true, 123: true, 161: true, 443: true, 1812: true, 1813: true, 3478: true, 5060: true, // DNS, Kerberos, NTP, SNMP, QUIC, RADIUS, STUN, SIP
	162: false, 514: false, 2055: false, 4739: false, 6343: false, 8125: false, 12201: false, // traps, syslog, NetFlow, IPFIX, sFlow, StatsD, GELF
}

func (e *ruleContext) isUDP() bool { return e.service.Protocol == ipvs.UDP || e.service.OnePacket }

// surelyResponds reports whether the clients of the service are known to need responses.
func (e *ruleContext) surelyResponds() bool { return !e.isUDP() || udpResponds[e.service.Addr.Port()] }

// mayRespond is false if they are known to need none.
func (e *ruleContext) mayRespond() bool {
	_, known := udpResponds[e.service.Addr.Port()]
	return e.surelyResponds() || !known
}

func (e *ruleContext) usesNAT() bool {
	return slices.ContainsFunc(e.service.Servers, func(d ipvs.Destination) bool { return d.Forward == ipvs.NAT })
}

// onePacket is certain only if the firewall was read, since an SNAT rule can do what IPVS does not. With a
// persistence engine, IPVS makes an entry for the response.
func (e *ruleContext) onePacket() {
	if !e.service.OnePacket || e.service.PE != "" || !e.usesNAT() || !e.mayRespond() {
		return
	}
	isSNAT := func(o firewall.Obstacle) bool { return o.Action == firewall.SNAT && o.SelectsSourcePort() }
	isTranslated := func(p path) bool {
		return slices.ContainsFunc(e.firewall.Trace(p.response(e.requests(p.at)[0], false), firewall.Postrouting), isSNAT)
	}
	if e.inspection != nil && slices.ContainsFunc(e.pathsOf(e.service), isTranslated) {
		return
	}
	e.report(Finding{
		Name: OnePacketNAT, Severity: e.problemIf(e.inspection != nil && e.surelyResponds()),
		Effect:   "Clients discard any response, because it comes from the server's address and not from the VIP.",
		Evidence: "with one_packet, IPVS keeps no entry by which to translate the responses of NAT servers",
		Advice:   `If the servers respond, remove one_packet from the policy, or set forward = "dr".`,
	})
}

func (s Service) hasFTPPort() bool {
	const controlPort = 21
	return s.Protocol == ipvs.TCP && s.Addr.Port() == controlPort
}

// ftp is never certain, because servers may name their own addresses for data connections.
func (e *ruleContext) ftp() {
	if !e.service.hasFTPPort() || e.service.Persistence > 0 {
		return
	}
	f := Finding{
		Name: FTPData, Severity: Hint,
		Effect:   "FTP clients can log in, but their passive data connections to the VIP reach no server.",
		Evidence: "the virtual server has no persistence",
		Advice:   `Set persistence = "5m" in the policy, and make the servers name the VIP for passive connections.`,
	}
	if e.usesNAT() {
		if e.ftpHelper {
			return
		}
		f.Evidence += ", and ip_vs_ftp is not loaded"
		f.Advice += " Without TLS, the module ip_vs_ftp is an alternative, together with connection tracking."
	}
	e.report(f)
}

// proxiedFTP is never certain either, because only the servers know their passive ports.
func (e *ruleContext) proxiedFTP() {
	if !e.service.hasFTPPort() && !e.service.HasFTPCheck {
		return
	}
	e.report(Finding{
		Name: FTPData, Severity: Hint,
		Effect:   "FTP clients can log in, but their passive data connections fail unless each passive port has a virtual server.",
		Evidence: "the proxy forwards only the declared ports, even with persistence",
		Advice:   "Give each server its own passive ports, and declare a virtual server with only that server for each port.",
	})
}

// sloppyTCP concerns a VIP that several directors announce, so that routers may move a connection between them.
func (e *ruleContext) sloppyTCP() {
	vip := e.service.Addr.Addr()
	_, floating := e.site.Floating[vip]
	if !floating || e.site.Elected[vip] || e.service.Protocol != ipvs.TCP || !e.isOff(vsSloppyTCP) {
		return
	}
	e.report(Finding{
		Name: SloppyTCPOff, Severity: Hint,
		Effect:   "Connections are reset when ECMP moves them to this director, as it does whenever a director leaves or joins.",
		Evidence: fmt.Sprintf("announce manages %v, and %s", vip, e.show(vsSloppyTCP)),
		Fix:      []string{vsSloppyTCP.set(1)},
		Advice:   `Every director needs this, and scheduler = "mh" to select the same server.`,
	})
}

// sloppySCTP concerns an SCTP port on several VIPs. An association begins on one of them, and IPVS takes its packets
// for the others only if they need not be an INIT.
func (e *ruleContext) sloppySCTP() {
	if !e.isOff(vsSloppySCTP) || !slices.ContainsFunc(e.entrances(e.service), e.isMultihomed) {
		return
	}
	e.report(Finding{
		Name: SloppySCTPOff, Severity: Hint,
		Effect:   "Multi-homed SCTP associations are aborted as soon as a client uses their second path.",
		Evidence: "several VIPs have the same SCTP port, and " + e.show(vsSloppySCTP),
		Fix:      []string{vsSloppySCTP.set(1)},
		Advice:   `All paths must also lead to the same server. With scheduler = "mh", those from one client address do.`,
	})
}

func (e *ruleContext) isMultihomed(at ipvs.ServiceKey) bool {
	isOtherPath := func(other ipvs.ServiceKey) bool {
		return other != at && other.Protocol == ipvs.SCTP && other.Addr.Port() == at.Addr.Port()
	}
	hasOtherPath := func(s Service) bool { return slices.ContainsFunc(e.entrances(s), isOtherPath) }
	return at.Protocol == ipvs.SCTP && slices.ContainsFunc(e.site.Services, hasOtherPath)
}
