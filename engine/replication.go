package engine

import (
	"cmp"
	"net/netip"

	"luavs/engine/internal/marks"
	"luavs/engine/internal/replica"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/server"
	"luavs/engine/share"
	"luavs/ipvs"
)

// replicaOf returns the object that shares the commands for a service with the other directors. Outside a cluster it
// returns nil, whose Publish methods do nothing.
func (l *loop) replicaOf(s *service) *replica.Replica {
	if s.replica == nil && l.group != nil {
		s.replica = replica.New(l.group.Name, l.group.Orders, replicatedService{l, s})
	}
	return s.replica
}

// replicate applies the commands of all directors to the services that have changed. If a command adds a server, the
// commands for that server can only apply once it exists, so replicate repeats until no server is added or removed.
func (l *loop) replicate() {
	if l.group == nil {
		return
	}
	for {
		for s := range l.changes.needing(stepReconcile) {
			l.syncReplica(s)
		}
		if !l.changes.needs(stepMembers) {
			return
		}
		l.updateMembership()
	}
}

// syncReplica applies the commands of all directors to one service, and reports those that are invalid here.
func (l *loop) syncReplica(s *service) {
	if !s.isManaged() {
		return
	}
	for _, err := range l.replicaOf(s).Sync() {
		l.log.Warn("order of another director does not fit this policy", "service", s.decl.Name, "err", err)
		l.events.addToJournal(s, journal.Failed, "command from another director: "+err.Error())
	}
}

// reportDrained tells the other directors which servers are out of the kernel's table, and will stay out.
func (l *loop) reportDrained(s *service) {
	if l.group == nil {
		return
	}
	var drained share.Revisions
	isTableKnown := s.isManaged() && !s.uncertain
	if isTableKnown && !s.removing {
		drained = l.replicaOf(s).Drained(s.actual)
	}
	l.group.ReportDrained(s.key().String(), drained)
}

// replicatedService implements [replica.Service], which is all that package replica can reach of a loop.
type replicatedService struct {
	l *loop
	s *service
}

func (r replicatedService) Key() ipvs.ServiceKey { return r.s.key() }

func (r replicatedService) IsLeaving() bool { return r.s.removing }

func (r replicatedService) Servers() server.List { return r.s.servers }

func (r replicatedService) Server(a netip.AddrPort) *server.Server { return r.s.server(a) }

func (r replicatedService) Marks(a netip.AddrPort) marks.Set { return r.s.marks[a] }

func (r replicatedService) Absences(a netip.AddrPort) []model.Absent { return r.s.absent.of(a) }

func (r replicatedService) Added(a netip.AddrPort) (model.Member, bool) { return r.s.listed.Added(a) }

func (r replicatedService) SetMarks(a netip.AddrPort, all marks.Set) { r.l.setMarks(r.s, a, all) }

func (r replicatedService) Add(m model.Member) error { return r.l.addMember(r.Key(), m) }

func (r replicatedService) Remove(a netip.AddrPort) error { return r.l.removeMember(r.Key(), a) }

func (r replicatedService) SetWeight(a netip.AddrPort, weight int) error {
	return r.l.setWeight(r.Key(), a, weight)
}

func (r replicatedService) Note(e replica.Entry) {
	subject := r.s.subject(r.s.server(e.Addr))
	subject.Addr = e.Addr.String()
	subject.Server = cmp.Or(subject.Server, e.Name, subject.Addr)
	reason := e.Why
	if e.Kind == journal.Resume {
		reason = resumeReason(reason, r.s.marks[e.Addr])
	}
	r.l.events.journal.Add(r.l.name, subject, e.Kind, reason, e.By)
}
