package halib

import (
	"context"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/leadership"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// This file lets the directors of a pair see each other's runs of a remedy for shared cases. A run continues on its
// director after a failover, so the new master has to wait for it.
//
// A cluster has none of this. A run with once = true ends there with the leadership, and any other run accepts a second
// repair, because the director that has lost etcd could tell nobody.

const (
	// topicPrefix begins the topic of each remedy.
	topicPrefix = "luavs repairs/"

	// separator divides the name of a record into the case and the director, so that each record has only one writer.
	separator = "\t"

	// recordTTL leaves another director ample time to notice that a run has ended.
	recordTTL = 10 * time.Minute

	// readInterval is how long one reading of the records serves all cases. Reading them for each would cost the square
	// of their number.
	readInterval = 100 * time.Millisecond
)

// A record says whether a director is repairing a case. It is replicated, so fields are never renamed.
type record struct {
	IsBusy bool `json:"busy,omitempty"`

	// Service is the virtual server whose master is in charge of the case.
	Service string `json:"service,omitempty"`
}

// A run is in progress on another director.
type run struct {
	director string
	service  ipvs.ServiceKey
}

// Repairs are those of one remedy on all directors. Its methods must not be called concurrently.
type Repairs struct {
	host *host.Host

	// remedy returns the key of the remedy within its policy, which another director can change.
	remedy func() string

	// running and ended describe the other directors as of readAt, by the names of the cases.
	running map[string]run
	ended   map[string]time.Time
	readAt  time.Time
}

// NewRepairs returns the runs of the remedy that has a key in the policy of a host.
func NewRepairs(h *host.Host, remedy func() string) *Repairs {
	return &Repairs{host: h, remedy: remedy}
}

// Begin tells the other directors that this one is repairing a case of a virtual server, until end is called.
func (r *Repairs) Begin(name string, service ipvs.ServiceKey) (end func()) {
	if !r.isShared() || r.masterOf(service).Basis != leadership.VRRP {
		return func() {}
	}
	board := r.board()
	own := name + separator + board.Group.Name
	stop := cluster.KeepLease(func() { board.Put(own, record{IsBusy: true, Service: service.String()}) })
	return func() {
		stop()
		board.Put(own, record{})
	}
}

// Elsewhere returns the other director that is repairing a case, and when another last said that it had finished. Each
// result is zero if there is none. A director that has fallen silent during its run appears in neither.
func (r *Repairs) Elsewhere(name string) (director string, ended time.Time) {
	r.read()
	return r.running[name].director, r.ended[name]
}

// Inherited returns how many runs former masters are finishing behind the VIPs that this director now holds, and one of
// those directors. The master of any other VIP has its own limit.
func (r *Repairs) Inherited() (count int, director string) {
	r.read()
	for _, other := range r.running {
		if r.masterOf(other.service).Location == leadership.Here {
			count++
			// The choice must not depend on the order of the map, because each new one is logged.
			director = max(director, other.director)
		}
	}
	return count, director
}

// read updates running and ended, unless they are recent.
func (r *Repairs) read() {
	if time.Since(r.readAt).Abs() < readInterval {
		return
	}
	r.running, r.ended, r.readAt = map[string]run{}, map[string]time.Time{}, time.Now()
	if !r.isShared() {
		return
	}
	board := r.board()
	for entryName, entry := range board.All() {
		name, director, _ := strings.Cut(entryName, separator)
		switch {
		case director == board.Group.Name:
		case entry.Value.IsBusy && cluster.IsLeaseHeld(entry.At):
			// A case without a virtual server yields the zero key, which stands for the policy as a whole.
			service, _ := ipvs.ParseServiceKey(entry.Value.Service)
			r.running[name] = run{director: director, service: service}
		case !entry.Value.IsBusy && entry.At.After(r.ended[name]):
			r.ended[name] = entry.At
		}
	}
}

// board uses the same policy name as the remedy's attempts in the store, which differs even for files with the same name.
func (r *Repairs) board() cluster.Board[record] {
	topic := topicPrefix + r.host.PolicyName() + "/" + r.remedy()
	return cluster.Board[record]{Group: r.host.Candidate.Group, Topic: topic, TTL: recordTTL}
}

func (r *Repairs) isShared() bool {
	return r.host.Candidate.Group.IsDeclared() && !r.host.Elections().IsCluster()
}

// masterOf returns who is in charge of a virtual server. Outside a cluster, that involves no job and no waiting.
func (r *Repairs) masterOf(service ipvs.ServiceKey) leadership.Result {
	const noJob = ""
	return r.host.Elections().Query(context.Background(), noJob).For(service)
}
