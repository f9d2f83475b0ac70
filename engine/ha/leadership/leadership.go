// Package leadership determines which director is in charge of a virtual server: the leader of the cluster, or else the
// VRRP master of its VIP, or else this director. Notifiers, remedies, rolls and policies all use it.
//
// If no director is known to be in charge, problems are reported, and only remedies without once change a server.
package leadership

import (
	"context"
	"errors"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// ErrNoLeader is the error of leader.run among peers, where two directors would lead during a partition.
var ErrNoLeader = errors.New("share { peers } elects no leader, because that needs etcd; " +
	`to act on one director, test vip.state == "master"`)

// A Location says where the director in charge is.
type Location uint8

// The locations. If it is Unknown, a director reports problems but runs nothing with once: a duplicate message is
// better than none, whereas a duplicate restart does harm.
const (
	Here Location = iota
	Elsewhere
	Unknown // etcd cannot be reached, or no master is heard
)

// A Basis says what has decided a [Result].
type Basis uint8

// The bases.
const (
	Alone Basis = iota // there is no election, so each director is in charge of its own virtual server
	VRRP
	Cluster
)

// A Result says who is in charge of one virtual server.
type Result struct {
	Location Location
	Basis    Basis

	// Election names the election in messages, such as "vrrp web".
	Election string
}

// Elections are those in which the director of a policy takes part.
type Elections struct {
	Candidate *cluster.Candidate

	// VIPs returns the state of the VIPs of all policies. It may be nil.
	VIPs func() []vrrp.Status
}

// IsCluster reports whether the policy's director elects leaders through etcd.
func (e Elections) IsCluster() bool { return e.Candidate.Group.Elects() }

// Query returns the present results of the elections. A cluster elects a leader for each job among the directors that ask
// for it, so the one in charge is always able to do the job. Query then waits up to two seconds for that election.
func (e Elections) Query(ctx context.Context, job string) Results {
	switch {
	case e.IsCluster():
		return Results{Leader: e.leaderOf(ctx, job)}
	case e.VIPs != nil:
		return Results{vips: e.VIPs()}
	}
	return Results{}
}

// QueryMaster returns who is in charge of a job that needs to see the clients' traffic. That is the master of the first
// vrrp even in a cluster, whose leader may be a backup. Without a vrrp, the result is that of [Elections.Query].
func (e Elections) QueryMaster(ctx context.Context, job string) Result {
	masters := e.Masters()
	if len(masters) > 0 {
		return masters[0]
	}
	return e.Query(ctx, job).Leader
}

// Masters returns the present result of each vrrp, even in a cluster. It does not block.
func (e Elections) Masters() []Result {
	if e.VIPs == nil {
		return nil
	}
	return Results{vips: e.VIPs()}.Masters()
}

func (e Elections) leaderOf(ctx context.Context, job string) Result {
	leader := Result{Location: Elsewhere, Basis: Cluster, Election: "the cluster"}
	term, err := e.Candidate.Term(ctx, job)
	switch {
	case term != nil:
		leader.Location = Here
	case errors.Is(err, cluster.ErrAlone):
		leader.Location = Unknown
	}
	return leader
}

// Results are those of the elections at one moment. In the zero Results, this director is in charge of everything.
type Results struct {
	Leader Result // it has the basis Alone outside a cluster
	vips   []vrrp.Status
}

// For returns who is in charge of a virtual server. The zero key stands for the policy as a whole.
func (r Results) For(key ipvs.ServiceKey) Result {
	vip, isElected := electionOf(r.vips, key.Addr.Addr())
	if !isElected {
		return r.Leader
	}
	return masterOf(vip)
}

// Masters returns the result of each vrrp. A cluster has none.
func (r Results) Masters() (all []Result) {
	for _, vip := range r.vips {
		if electsMaster(vip) {
			all = append(all, masterOf(vip))
		}
	}
	return all
}

func masterOf(vip vrrp.Status) Result {
	master := Result{Location: Unknown, Basis: VRRP, Election: vip.String()}
	switch {
	case vip.State == vrrp.Master:
		master.Location = Here
	case vip.Master.IsValid():
		master.Location = Elsewhere
	}
	return master
}

// BackupOf names what keeps this director from draining the servers of a virtual server, or returns "". It must be in
// charge, and outside a cluster it must also get the clients, which it does not if it has withdrawn an announce.
func (r Results) BackupOf(key ipvs.ServiceKey) string {
	if who := r.For(key); who.Location != Here {
		return who.Election
	}
	if vip, isBackup := vrrp.BackupOf(r.vips, key.Addr.Addr()); isBackup {
		return vip.String()
	}
	return ""
}
