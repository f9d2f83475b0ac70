// Package replica makes the commands for a virtual server hold on all directors of a cluster: drains and
// maintenance, weights, and added servers.
//
// A command is carried out locally first, and then published. [Replica.Sync] carries out those of other directors.
// Neither waits for etcd. The package sees a virtual server only through [Service], and belongs to its loop.
//
// Owners never replace each other's marks.
package replica

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/engine/share"
	"luavs/ipvs"
)

// A Service is a virtual server as replication sees it. A method that changes it publishes nothing.
type Service interface {
	Key() ipvs.ServiceKey
	IsLeaving() bool // it is no longer declared
	Servers() server.List
	Server(netip.AddrPort) *server.Server // nil if there is none
	Added(netip.AddrPort) (model.Member, bool)
	Marks(netip.AddrPort) marks.Set
	Absences(netip.AddrPort) []model.Absent // the marks that wait for a server that its source has dropped

	SetMarks(netip.AddrPort, marks.Set)
	SetWeight(netip.AddrPort, int) error
	Add(model.Member) error
	Remove(netip.AddrPort) error
	Note(Entry)
}

// An Entry is a command of another director, for the event history.
type Entry struct {
	Addr    netip.AddrPort
	Name    string // of a server that the command adds
	Kind    journal.Kind
	Why, By string
}

// Records are the commands of all directors, see [share.Records].
type Records interface {
	Names(topic string) []string
	Revisions(topic string) share.Revisions
	Get(share.Key) (share.Record, bool)
	IsLater(k, than share.Key) bool
	IsSettled(share.Key) bool
	SetInUse(share.Key, bool) (was bool)
	Put(share.Key, []byte, time.Duration)
	PutSoon(share.Key, []byte, time.Duration)
	Offer(share.Key, []byte, time.Duration)
}

// A Setting is what a command sets. A server has at most one command for each.
type Setting string

// The settings. Their values are parts of the keys in etcd.
const (
	Membership Setting = "add"
	Marks      Setting = "mark"
	Weight     Setting = "weight"
)

// A Replica is this director's part in the replication of one service. A nil Replica is for a director without
// a cluster: it publishes nothing.
type Replica struct {
	director string
	records  Records
	service  Service
	topic    string

	synced  share.Revisions // of the commands at the last Sync
	misfits []string        // why commands did not fit at the last Sync
}

// New returns the replica of a service on a director.
func New(director string, records Records, s Service) *Replica {
	return &Replica{director: director, records: records, service: s, topic: s.Key().String()}
}

// Publish tells other directors of a command that was carried out here. Before has the marks that the server had
// until then. By is empty for the policy.
func (r *Replica) Publish(addr netip.AddrPort, setting Setting, before marks.Set, by, why string) {
	if r == nil {
		return
	}
	o := slot{r, addr, setting}
	switch {
	case setting == Marks:
		o.publishMarks(r.records.Put, before, by, why)
	case setting == Weight && by == "" && o.staysInRotation():
		o.publish(r.records.PutSoon, by, why) // a policy may compute weights all the time
	default:
		o.publish(r.records.Put, by, why)
	}
}

// Sync makes the service agree with the commands of all directors, and offers them those that only this one knows.
// It returns why commands do not fit this director's policy, but not twice in a row. The commands for a server
// that it adds need another call, once the server exists.
func (r *Replica) Sync() (misfits []error) {
	r.synced = r.records.Revisions(r.topic) // first, so that Drained never claims a later command than it reflects
	reported := r.misfits
	r.misfits = nil
	slots := r.slots()
	summaries := map[slot]marks.Set{}
	for o := range slots {
		if o.setting == Marks {
			summaries[o] = o.commands()
			delete(slots, o)
		}
	}
	for o := range slots {
		err := o.sync()
		if err == nil {
			continue
		}
		r.misfits = append(r.misfits, err.Error())
		if !slices.Contains(reported, err.Error()) {
			misfits = append(misfits, err)
		}
	}
	for o, before := range summaries {
		o.syncSummary(before)
	}
	return misfits
}

// slots returns the slots that may have a command, here or on other directors.
func (r *Replica) slots() map[slot]bool {
	all := map[slot]bool{}
	for _, name := range r.records.Names(r.topic) {
		text, setting, _ := strings.Cut(name, "/")
		if addr, err := netip.ParseAddrPort(text); err == nil {
			all[slot{r, addr, Setting(setting)}] = true
		}
	}
	for _, srv := range r.service.Servers() {
		if srv.IsMarked() || srv.Origin() == model.OriginAdded || srv.Weight() != srv.Declared().Destination.Weight {
			for _, setting := range []Setting{Membership, Marks, Weight} {
				all[slot{r, srv.Addr(), setting}] = true
			}
			summary := slot{r, srv.Addr(), Marks}
			for _, m := range summary.commands() {
				all[summary.ownedBy(m.Owner)] = true
			}
		}
	}
	return all
}

// Drained returns the marked servers that are not in the kernel's entry, each with the revision of the commands
// that keep it out. It includes those that other directors drain and this one does not have.
func (r *Replica) Drained(in *ipvs.Entry) share.Revisions {
	drained := share.Revisions{}
	add := func(addr netip.AddrPort) {
		if plan.DestinationAt(in, addr) == nil {
			drained[addr.String()] = r.synced[addr.String()]
		}
	}
	for _, srv := range r.service.Servers() {
		if srv.IsMarked() {
			add(srv.Addr())
		}
	}
	for subject := range r.synced {
		addr, err := netip.ParseAddrPort(subject)
		if err != nil || r.service.Server(addr) != nil {
			continue
		}
		if cmd, _, _ := (slot{r, addr, Marks}).shared(); cmd.isMark() {
			add(addr)
		}
	}
	return drained
}
