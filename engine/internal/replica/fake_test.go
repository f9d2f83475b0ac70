package replica

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/server"
	"luavs/engine/share"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// etcd is the records of all directors. A write arrives immediately.
type etcd struct {
	records   map[share.Key]share.Record
	revisions map[share.Key]int64
	writes    int64
}

func newEtcd() *etcd {
	return &etcd{records: map[share.Key]share.Record{}, revisions: map[share.Key]int64{}}
}

// A director has one service with declared servers of weight 1. It is both the Service and the Records of its replica.
type director struct {
	*etcd
	replica *Replica
	inUse   map[share.Key]bool
	delayed int // writes that may wait

	servers server.List
	added   map[netip.AddrPort]model.Member
	marks   map[netip.AddrPort]marks.Set
	absent  []model.Absent
	notes   []string
}

func (e *etcd) join(name, servers string) *director {
	d := &director{etcd: e, inUse: map[share.Key]bool{}, added: map[netip.AddrPort]model.Member{}, marks: map[netip.AddrPort]marks.Set{}}
	for _, dest := range tabletest.Members(servers) {
		d.declare(dest, "")
	}
	d.replica = New(name, d, d)
	return d
}

func (d *director) declare(dest ipvs.Destination, origin string) {
	d.servers = append(d.servers, server.New(&model.Service{}, server.Declaration{Server: &model.Server{Destination: dest}, Origin: origin}))
}

func (e *etcd) Names(string) (all []string) {
	for k := range e.records {
		all = append(all, k.Name)
	}
	return all
}

func (e *etcd) Revisions(string) share.Revisions {
	all := share.Revisions{}
	for k, revision := range e.revisions {
		subject, _, _ := strings.Cut(k.Name, "/")
		all[subject] = max(all[subject], revision)
	}
	return all
}

func (e *etcd) Get(k share.Key) (share.Record, bool) {
	r, known := e.records[k]
	return r, known
}

func (e *etcd) Put(k share.Key, value []byte, ttl time.Duration) {
	e.writes++
	e.records[k], e.revisions[k] = share.Record{Value: value, TTL: ttl, At: time.Now()}, e.writes
}

func (e *etcd) Offer(k share.Key, value []byte, ttl time.Duration) { e.Put(k, value, ttl) }
func (e *etcd) IsLater(k, than share.Key) bool                     { return e.revisions[k] > e.revisions[than] }
func (e *etcd) IsSettled(share.Key) bool                           { return true }

func (d *director) PutSoon(k share.Key, value []byte, ttl time.Duration) {
	d.delayed++
	d.Put(k, value, ttl)
}

func (d *director) SetInUse(k share.Key, inUse bool) (was bool) {
	was, d.inUse[k] = d.inUse[k], inUse
	return was
}

func (d *director) Key() ipvs.ServiceKey                   { return tabletest.VIP(1) }
func (d *director) IsLeaving() bool                        { return false }
func (d *director) Servers() server.List                   { return d.servers }
func (d *director) Server(a netip.AddrPort) *server.Server { return d.servers.Find(a) }
func (d *director) Marks(a netip.AddrPort) marks.Set       { return d.marks[a] }
func (d *director) Absences(netip.AddrPort) []model.Absent { return d.absent }
func (d *director) Note(e Entry)                           { d.notes = append(d.notes, fmt.Sprint(e.Kind, " by ", e.By)) }

func (d *director) Added(a netip.AddrPort) (model.Member, bool) {
	m, ok := d.added[a]
	return m, ok
}

func (d *director) SetMarks(a netip.AddrPort, all marks.Set) {
	d.marks[a] = all
	d.servers.Find(a).SetMark(all.InEffect())
}

func (d *director) SetWeight(a netip.AddrPort, weight int) error {
	d.servers.Find(a).SetWeight(weight, time.Now())
	return nil
}

func (d *director) Add(m model.Member) error {
	d.added[m.Addr] = m
	d.declare(ipvs.Destination{Addr: m.Addr, Weight: m.Weight}, model.OriginAdded)
	return nil
}

func (d *director) Remove(a netip.AddrPort) error {
	delete(d.added, a)
	delete(d.marks, a)
	d.servers = slices.DeleteFunc(d.servers, func(srv *server.Server) bool { return srv.Addr() == a })
	return nil
}

// mark carries out a command on the first server, and publishes it. Without a kind, it is a resume.
func (d *director) mark(kind model.MarkKind, owner model.Owner) {
	before := d.marks[web1]
	d.SetMarks(web1, before.With(model.Mark{Kind: kind, Owner: owner, By: "root"}))
	d.replica.Publish(web1, Marks, before, "root", "")
}

// owners returns who keeps the first server out, sorted.
func (d *director) owners() string {
	var all []string
	for _, m := range d.marks[web1] {
		all = append(all, string(m.Owner))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}
