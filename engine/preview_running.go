package engine

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/membership"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/status"
	"luavs/ipvs"
)

// Running says which services a running daemon owns and what was set in them, for a preview of other configs. The zero Running
// is for no daemon.
type Running struct {
	policy  map[ipvs.ServiceKey]string // of each service that the daemon owns
	servers map[ipvs.ServiceKey]runningServers
}

// RunningOf returns the services that a daemon owns by its status.
func RunningOf(s status.Status) (Running, error) {
	r := Running{policy: map[ipvs.ServiceKey]string{}, servers: map[ipvs.ServiceKey]runningServers{}}
	for _, p := range s.Policies {
		for _, service := range p.Services {
			key, err := ipvs.ParseServiceKey(service.Service)
			if err != nil {
				return Running{}, fmt.Errorf("status of policy %s: %w", p.Name, err)
			}
			if !service.Foreign {
				r.policy[key], r.servers[key] = p.Name, service.Servers
			}
		}
	}
	return r, nil
}

// Refused returns a config without the foreign services, and the keys of those: the kernel has them,
// the daemon does not own them, and the config refuses to adopt them. See [Service.RefuseExisting].
func (r Running) Refused(c model.Config, have ipvs.Table) (model.Config, []ipvs.ServiceKey) {
	var rest []model.Service
	var refused []ipvs.ServiceKey
	kernel := plan.ByKey(have)
	for _, s := range c.Services {
		key := s.Spec.ServiceKey
		if _, ours := r.policy[key]; s.RefuseExisting && !ours && kernel[key] != nil {
			refused = append(refused, key)
		} else {
			rest = append(rest, s)
		}
	}
	c.Services = rest
	return c, refused
}

// Gone returns the steps that delete services from a kernel that holds have: those that the daemon
// owns, for policies that of selects, and that none of the configs declares.
func (r Running) Gone(have ipvs.Table, of func(policy string) bool, configs ...model.Config) []plan.Step {
	declared := map[ipvs.ServiceKey]bool{}
	for _, c := range configs {
		for _, s := range c.Services {
			declared[s.Spec.ServiceKey] = true
		}
	}
	var gone ipvs.Table
	for _, e := range have {
		if policy, ours := r.policy[e.ServiceKey]; ours && !declared[e.ServiceKey] && of(policy) {
			gone = append(gone, e)
		}
	}
	return plan.Plan(gone, nil)
}

// runningServers are the servers that the daemon has in one service.
type runningServers []status.ServerStatus

// listedIn returns the servers that sources list, as far as the kernel has them.
func (all runningServers) listedIn(e *ipvs.Entry) (listed []model.Member) {
	for _, srv := range all {
		if srv.Origin == "" || srv.Origin == model.OriginAdded {
			continue
		}
		if m := memberOf(srv); plan.DestinationAt(e, m.Addr) != nil {
			listed = append(listed, m)
		}
	}
	return listed
}

// addServers adds the servers that were added. Like the daemon, it leaves out those that no longer fit.
func (all runningServers) addServers(to *membership.List) {
	for _, srv := range all {
		if srv.Origin == model.OriginAdded {
			to.Add(memberOf(srv))
		}
	}
}

// memberOf returns a server as it was added or listed.
func memberOf(srv status.ServerStatus) model.Member {
	addr, _ := netip.ParseAddrPort(srv.Addr)
	tags, _ := model.NewTags(srv.Tags)
	weight := *cmp.Or(srv.DeclaredWeight, &srv.Weight)
	listed := marksOf(srv).Of(model.OwnerSource)
	return model.Member{Addr: addr, Name: srv.Name, Weight: weight, Tags: tags, Mark: listed.Kind, Failing: listed.Failing}
}

// restore gives the servers of a service their marks, and the weights that were set. A weight that was set stays
// until another one is declared.
func (all runningServers) restore(s *service) {
	index := s.servers.Index()
	for i, running := range all {
		addr, _ := netip.ParseAddrPort(running.Addr)
		srv := index.Find(i, addr)
		if srv == nil {
			continue
		}
		s.storeMarks(addr, marksOf(running))
		if declared := running.DeclaredWeight; declared != nil && *declared == srv.Declared().Destination.Weight {
			srv.SetWeight(running.Weight, time.Now())
		}
	}
}

func marksOf(srv status.ServerStatus) marks.Set {
	if srv.Mark == nil {
		return nil
	}
	return append(marks.Set{*srv.Mark}, srv.OtherMarks...)
}
