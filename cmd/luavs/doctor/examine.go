package doctor

import (
	"cmp"
	"slices"

	"luavs/ipvs"
)

// Examine returns the findings about a site, worst first.
func Examine(site Site, facts *Facts) []Finding {
	host := &ruleContext{Facts: facts, site: site}
	host.examineHost()
	all := slices.Concat(facts.gaps, host.findings)
	var exams []*ruleContext
	var untracked []Finding
	for _, s := range site.Services {
		e := examineService(site, facts, s)
		exams = append(exams, e)
		all = append(all, s.shown(e.findings)...)
		untracked = append(untracked, s.shown(e.untracked)...)
	}
	for _, s := range site.Proxied {
		gap := Gap("the path of clients", "the daemon runs with --dataplane proxy, which does not use IPVS")
		gap.Services = []string{s.Name}
		all = append(all, gap)
		e := &ruleContext{Facts: facts, site: site, service: s}
		e.proxiedVIPAssigned(s.Addr.Addr())
		e.proxiedFTP()
		all = append(all, s.shown(e.findings)...)
	}
	guardBackupOnly(all, exams)
	return Merge(append(all, guardTracking(untracked, exams)...))
}

// shown returns those of the service's findings that are neither repeated nor silenced, with its name.
func (s Service) shown(findings []Finding) (all []Finding) {
	for _, f := range withoutRepeatedHints(slices.Clone(findings)) {
		if !isSilenced(f, s.Silence) {
			f.Services = []string{s.Name}
			all = append(all, f)
		}
	}
	return all
}

func examineService(site Site, facts *Facts, s Service) *ruleContext {
	e := &ruleContext{Facts: facts, site: site, service: s}
	if !s.IsMonitor() {
		e.applyServiceRules()
	}
	return e
}

// An ruleContext applies the rules to the host, or to one service.
type ruleContext struct {
	*Facts
	site      Site
	service   Service
	findings  []Finding
	untracked []Finding // further ones, which connection tracking would fix; see guardTracking
}

func (e *ruleContext) examineHost() {
	if e.inspection != nil {
		e.examineDirectors()
	}
	if len(e.site.Services) == 0 {
		return
	}
	e.conntrackTable()
	e.defense()
	if e.inspection == nil {
		return
	}
	e.ipvsModule()
	e.connectionBuckets()
	e.neighbourTables()
	e.nextBoot()
	if e.owners == nil {
		e.report(Gap("the real servers, and who answers for the VIPs", "no probes were sent"))
	}
}

func (e *ruleContext) applyServiceRules() {
	if e.service.FWMark == 0 {
		e.vipAssigned(e.service.Addr.Addr())
	} else {
		e.markSet()
		e.markedVIPsLost()
	}
	e.connectionLimits()
	e.backupOnly()
	e.directorsLoop()
	e.hashWeights()
	e.onePacket()
	e.ftp()
	e.sloppyTCP()
	e.sloppySCTP()
	for _, d := range e.service.Servers {
		e.routeToServer(d)
		e.natForwarding(d)
	}
	if e.inspection == nil {
		return
	}
	e.serviceModules()
	e.installed()
	e.firewallMark()
	e.serverAddresses()
	e.stuckClients()
	for _, at := range e.entrances(e.service) {
		e.vipResolves(at.Addr.Addr())
		e.vipOwners(at.Addr.Addr())
		e.firewallBefore(at)
		e.destinationNAT(at)
		for _, client := range e.clientsOf(e.site, at) {
			e.routeToClient(at.Addr.Addr(), client)
		}
	}
	for _, p := range e.pathsOf(e.service) {
		e.loopbackVIP(p)
		e.firewallAfter(p)
		e.nextHopAnswers(p.nextHop(), e.inRotation(p.server), e.failsClients(p))
		e.serverResponds(p)
		e.loneClient(p)
		e.namedClients(p)
		e.responsesRouted(p)
		e.packetSize(p)
		e.redirects(p)
		e.ownClients(p)
	}
}

// report adds a finding. It guarantees that one of an inferred kind is no problem unless something confirms it, and that
// whatever would stop a client that is said to fail is one.
func (e *ruleContext) report(f Finding) {
	isInferred := kinds[f.Name].basis == inferred
	if isInferred {
		f.Confidence = cmp.Or(f.Confidence, Unconfirmed)
	}
	if f.IsProblem() && f.Confidence == Unconfirmed {
		f.Severity = possible
	}
	switch {
	case f.Severity != possible:
	case !e.namedClientFails():
		f.Severity = Hint
	case isInferred:
		f.Severity, f.Confidence = Problem, ClientsFail
	default:
		f.Severity = Problem
	}
	f.Suspected = f.Suspected && f.Severity == Hint
	e.findings = append(e.findings, f)
}

// possibleIf returns the severity of a fault that is never certain, given whether it is on the path of clients.
func (e *ruleContext) possibleIf(isOnPath bool) Severity {
	if isOnPath && e.getsClients() {
		return possible
	}
	return Hint
}

// problemIf returns the severity of a fault, given whether it is certain to affect the clients that come.
// None come to a director that does not have the VIP.
func (e *ruleContext) problemIf(certain bool) Severity {
	if certain && e.getsClients() {
		return Problem
	}
	return Hint
}

func (e *ruleContext) getsClients() bool {
	vip := e.service.Addr.Addr()
	return !vip.IsValid() || e.delivers(e.service, vip) || e.site.Past[needOfVIP(vip)].Needless
}

// inRotation reports whether clients depend on a server: it gets some, or no other server does.
func (e *ruleContext) inRotation(d ipvs.Destination) bool {
	return d.Weight > 0 || !slices.ContainsFunc(e.service.Servers, func(other ipvs.Destination) bool { return other.Weight > 0 })
}
