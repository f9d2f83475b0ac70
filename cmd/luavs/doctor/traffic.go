package doctor

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
)

const (
	// FaultLifetime is how long a finding from traffic outlasts the last failed client. Without clients,
	// nothing shows whether it was fixed. It exceeds the minute for which wlc avoids a server that has
	// half-open connections.
	FaultLifetime = 90 * time.Second

	// suspicionLifetime is how long unanswered traffic is added up. Its connections must still be in the table.
	suspicionLifetime = 45 * time.Second

	// counterLag is how far the kernel's counters can be behind, plus the error of a connection's time.
	counterLag = 3 * time.Second

	// firstReadingAge is how old the traffic of a server can be when it first appears in a reading.
	firstReadingAge = 10 * time.Second
)

// A Reading has the counters of one virtual server.
type Reading struct {
	Name  string
	Entry *ipvs.Entry
	At    time.Time

	// Explained are the servers whose failures have a known cause, such as a failing health check.
	Explained func(netip.AddrPort) bool

	Silence problem.Silence
}

// A Fault is a finding about one server. The daemon saves its JSON form across restarts.
type Fault struct {
	Service string         `json:"service"` // its key
	Server  netip.AddrPort `json:"server"`
	Finding Finding        `json:"finding"` // without its virtual server
	At      time.Time      `json:"at"`      // when a client last failed
	Clients status.Clients `json:"clients,omitzero"`
}

// Traffic finds the servers whose TCP clients cannot connect. It weighs the client addresses that fail against those that
// connect, in samples of the connection table. The counters help to tell failing clients from a scan or a flood.
// Connections that were synchronised from another director are not in the counters, so they raise nothing. Traffic reads
// nothing itself, and its zero value is ready to use.
type Traffic struct {
	servers  map[serverKey]*serverTraffic
	restored []Fault // of servers that were not seen yet

	// These are of the last sample.
	sampledAt time.Time
	trail     trail
	clients   map[string]status.Clients
	doubts    []problem.Problem
}

// serverTraffic is what is known of one server in rotation.
type serverTraffic struct {
	serverKey
	name        string // of the virtual server
	silence     problem.Silence
	destination ipvs.Destination
	total       counters
	readAt      time.Time
	countedAt   time.Time // the last call of Count that had it
	explainedAt time.Time // earlier failures have another cause
	explained   bool

	unanswered      counters
	unansweredSince time.Time
	latest          counters // since the reading before
	newClients      bool     // since the last sample

	refuses       bool      // in the last reading with new connections
	rejects       bool      // likewise, but with ICMP errors
	acceptedAt    time.Time // the last reading with new connections that were not all refused
	failures      streak
	failedWithAll bool // the fault is part of an outage of all servers
	fault         *Fault
	faultyAt      time.Time // the last sample in which it had a fault
}

// Restore continues with the faults of an earlier process.
func (t *Traffic) Restore(faults []Fault) { t.restored = faults }

// Count takes in the counters of all virtual servers, and forgets servers that have left the rotation.
func (t *Traffic) Count(readings []Reading, now time.Time) {
	for _, r := range readings {
		if r.Entry.Protocol != ipvs.TCP && r.Entry.FWMark == 0 {
			continue
		}
		for _, d := range r.Entry.Destinations {
			if d.Weight > 0 && d.Stats.InPackets > 0 && d.Forward != ipvs.Local && !d.Addr.Addr().IsLoopback() {
				t.server(serverKey{r.Entry.ServiceKey, d.Addr}).count(r, d, now)
			}
		}
	}
	maps.DeleteFunc(t.servers, func(_ serverKey, s *serverTraffic) bool { return !s.countedAt.Equal(now) })
	if now.Sub(t.sampledAt) > clientWindow {
		t.trail, t.clients, t.doubts = trail{}, nil, nil
	}
}

func (t *Traffic) server(key serverKey) *serverTraffic {
	if s := t.servers[key]; s != nil {
		return s
	}
	if t.servers == nil {
		t.servers = map[serverKey]*serverTraffic{}
	}
	s := &serverTraffic{serverKey: key}
	t.servers[key] = s
	i := slices.IndexFunc(t.restored, func(f Fault) bool { return f.Server == key.server && f.Service == key.service.String() })
	if i >= 0 {
		s.fault = new(t.restored[i])
		s.failures.extend(s.fault.At)
		s.refuses = s.fault.Finding.Name == ServerRefuses
		t.restored = slices.Delete(t.restored, i, i+1)
	}
	return s
}

func (s *serverTraffic) count(r Reading, d ipvs.DestinationEntry, now time.Time) {
	total := countersOf(d.Stats)
	step := total.since(s.total).withoutBounces(s.service.Family)
	if s.readAt.IsZero() {
		s.readAt = now.Add(-firstReadingAge)
	}
	if s.unanswered.connections == 0 || now.Sub(s.unansweredSince) > suspicionLifetime {
		s.unanswered = counters{}
		s.unansweredSince = s.readAt
	}
	s.unanswered = s.unanswered.plus(step)
	if !step.mayBeUnanswered(s.service.Family, d.Forward) {
		s.unanswered = counters{}
	}
	if step.connections > 0 {
		s.countClients(step, d.Forward, now)
	}

	// The other cause may have lasted until just now, even if it is gone.
	wasExplained := s.explained
	s.explained = r.Explained(d.Addr)
	changed := !s.countedAt.IsZero() && d.Forward != s.destination.Forward
	if s.explained || wasExplained || changed {
		s.forgetFailures(now)
	}
	hasFaultExpired := s.fault != nil && now.Sub(s.fault.At) > FaultLifetime
	if changed || hasFaultExpired {
		s.fault = nil
	}
	s.name, s.silence, s.destination = r.Name, r.Silence, d.Destination
	s.total, s.latest, s.readAt, s.countedAt = total, step, r.At, now
}

// forgetFailures keeps the failures so far from raising a finding.
func (s *serverTraffic) forgetFailures(now time.Time) {
	s.explainedAt = now
	s.unanswered, s.failures = counters{}, streak{}
}

func (s *serverTraffic) countClients(step counters, forward ipvs.ForwardMethod, now time.Time) {
	s.newClients = true
	s.rejects = forward == ipvs.NAT && s.unanswered.mayBeRejected(s.service.Family)

	// The first reading has all traffic since the server was added. With many ports, most are closed on purpose.
	if !s.countedAt.IsZero() && !s.hasManyPorts() {
		s.refuses = step.showRefusals(s.service.Family)
	}
	if !s.refuses {
		s.acceptedAt = now
	}
}

// NeedsSample reports whether [Traffic.Judge] could change a finding.
func (t *Traffic) NeedsSample() bool {
	for _, s := range t.servers {
		if s.newClients || s.showsFailures() {
			return true
		}
	}
	return false
}

// ShowsFailures reports whether there is a finding, or the traffic suggests one.
func (t *Traffic) ShowsFailures() bool {
	for _, s := range t.servers {
		if s.showsFailures() {
			return true
		}
	}
	return false
}

func (s *serverTraffic) showsFailures() bool {
	singleSYNs := s.unanswered.connections >= enoughUnanswered
	return s.fault != nil || s.failures.continuesAt(s.countedAt) || s.unanswered.showFailures(s.service.Family, singleSYNs)
}

// Judge raises and clears findings by a sample of the connection table. The site only shapes their advice.
func (t *Traffic) Judge(sample *Sample, site Site) {
	t.trail = t.trail.complete(sample)
	services := map[ipvs.ServiceKey][]clientGroup{}
	for _, s := range t.servers {
		if len(sample.attempts[s.server.Addr()]) > 0 {
			services[s.service] = append(services[s.service], s.groupsIn(sample, &site, t.attemptsOf(s, sample))...)
		}
		s.newClients = false
	}

	hasWarning := map[string]bool{}
	for _, p := range t.doubts {
		hasWarning[p.Part] = true
	}
	t.sampledAt, t.clients, t.doubts = sample.readAt, map[string]status.Clients{}, nil
	for key, groups := range services {
		t.judgeService(key, groups, sample, hasWarning[key.String()])
	}
	slices.SortFunc(t.doubts, func(a, b problem.Problem) int { return strings.Compare(a.Part, b.Part) })
}

// attemptsOf returns the connections to a server's address. If its virtual server has many ports, it omits those of a
// virtual server for one port on the same host, whose clients would hide an outage.
func (t *Traffic) attemptsOf(s *serverTraffic, sample *Sample) []attempt {
	host := s.server.Addr()
	if !s.hasManyPorts() {
		return sample.attempts[host]
	}
	return slices.DeleteFunc(slices.Clone(sample.attempts[host]), func(a attempt) bool {
		ofOnePort := serverKey{ipvs.AddrKey(ipvs.TCP, a.virtual), netip.AddrPortFrom(host, a.serverPort)}
		return t.servers[ofOnePort] != nil
	})
}

func (t *Traffic) judgeService(key ipvs.ServiceKey, groups []clientGroup, sample *Sample, hasWarning bool) {
	// A fixed order keeps the example in a warning from changing without a reason.
	slices.SortStableFunc(groups, func(a, b clientGroup) int { return a.server.server.Compare(b.server.server) })
	service := censusOfService(groups, sample.readAt)
	t.clients[key.String()] = service.figure()

	hadFault := false
	for _, g := range groups {
		g.judge(service, sample)
		hadFault = hadFault || sample.readAt.Sub(g.server.faultyAt) <= FaultLifetime
	}
	// A fault explains the unfinished handshakes, which outlast its repair. A silenced one counts too, or its clients
	// would make stray SYNs look like an outage.
	if hadFault {
		return
	}

	var inDoubt []clientGroup
	for _, g := range groups {
		if g.isInDoubt(service, hasWarning) && !isSilenced(g.explanation(sample), g.server.silence) {
			inDoubt = append(inDoubt, g)
		}
	}
	if len(inDoubt) > 0 {
		t.doubts = append(t.doubts, inDoubt[0].warning(service.figure(), sample))
	}
}

// Clients returns the recent clients of each virtual server, by its formatted key. The result never changes.
func (t *Traffic) Clients() map[string]status.Clients { return t.clients }

// Doubts returns a warning for each virtual server whose clients mostly fail, but may be banned or forged. The result
// never changes.
func (t *Traffic) Doubts() []problem.Problem { return t.doubts }

// Faults returns the present faults, in any order.
func (t *Traffic) Faults() (all []Fault) {
	for _, s := range t.servers {
		if s.fault != nil {
			all = append(all, *s.fault)
		}
	}
	return all
}

// Findings returns the present findings, for [Merge]. A cause that several virtual servers share shows the clients of
// the busiest, so that it remains one finding.
func (t *Traffic) Findings() (all []Finding) {
	byEvidence := map[string]status.Clients{}
	for _, s := range t.servers {
		if s.fault == nil || isSilenced(s.fault.Finding, s.silence) {
			continue
		}
		f := s.fault.Finding
		f.Services = []string{s.name}
		all = append(all, f)

		if s.fault.Clients.Tried > byEvidence[f.Evidence].Tried {
			byEvidence[f.Evidence] = s.fault.Clients
		}
	}
	for i, f := range all {
		if clients := byEvidence[f.Evidence]; clients.Tried > 0 { // Earlier releases saved none.
			all[i].Evidence = fmt.Sprintf("%s; %v", f.Evidence, clients)
		}
	}
	return all
}
