package control

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/engine/pool/membership"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Running says which services a running daemon owns, and what operators and policies have set in them, for a preview of
// other configs. The zero value means that no daemon is running.
type Running struct {
	// policy holds the name of the policy for each service that the daemon owns.
	policy  map[ipvs.ServiceKey]string
	names   map[ipvs.ServiceKey]string
	servers map[ipvs.ServiceKey]runningServers

	// drains says whether a destination has time to finish after its removal. It lacks those for which nothing is set.
	drains map[serverKey]bool

	pauses []status.PauseStatus
}

// RunningOf extracts the services that a daemon owns from its status.
func RunningOf(s status.Status) (Running, error) {
	r := Running{policy: map[ipvs.ServiceKey]string{}, servers: map[ipvs.ServiceKey]runningServers{}}
	r.drains, r.names = map[serverKey]bool{}, map[ipvs.ServiceKey]string{}
	for _, p := range s.Policies {
		r.pauses = append(r.pauses, p.Pauses...)
		for _, service := range p.Services {
			key, err := ipvs.ParseServiceKey(service.Service)
			if err != nil {
				return Running{}, fmt.Errorf("status of policy %s: %w", p.Name, err)
			}
			if !service.Foreign {
				r.policy[key], r.names[key] = p.Name, service.Name
				r.servers[key] = service.Servers
				r.recordDrains(key, &service)
			}
		}
	}
	return r, nil
}

func (r Running) recordDrains(key ipvs.ServiceKey, service *status.ServiceStatus) {
	for _, srv := range service.AllServers() {
		if srv.DrainSeconds != nil {
			addr, _ := netip.ParseAddrPort(srv.Addr)
			r.drains[serverKey{key, addr}] = *srv.DrainSeconds > 0
		}
	}
	for _, d := range service.Draining {
		if !d.Until.IsZero() {
			addr, _ := netip.ParseAddrPort(d.Addr)
			r.drains[serverKey{key, addr}] = true
		}
	}
}

// renumbered returns a copy in which the new services of a config have the servers of their predecessors.
func (r Running) renumbered(c config.Config) Running {
	dropped := maps.Clone(r.names)
	for _, s := range c.Services {
		delete(dropped, s.Spec.ServiceKey)
	}
	former := formerKeys{}
	for key, name := range dropped {
		if filepath.Base(r.policy[key]) == filepath.Base(c.Name) && !key.IsMonitor() {
			former[name] = append(former[name], key)
		}
	}
	r.servers = maps.Clone(r.servers)
	for _, s := range c.Services {
		key, found := former.predecessorOf(&s)
		if _, isRunning := r.policy[s.Spec.ServiceKey]; found && !isRunning {
			r.servers[s.Spec.ServiceKey] = r.servers[key]
		}
	}
	return r
}

// unpausedWindows returns the windows of a config, except those that the daemon has paused in a file of the same name.
func (r Running) unpausedWindows(c config.Config) []*model.Window {
	return filter(c.Windows, func(w *model.Window) bool {
		return !slices.ContainsFunc(r.pauses, func(p status.PauseStatus) bool {
			isSameFile := filepath.Base(p.Policy) == filepath.Base(c.Name)
			return isSameFile && p.Kind == model.PauseWindow && p.Name == w.Name
		})
	})
}

// Refused returns a config without the services that belong to other programs, and the keys of those services. They are
// the ones that the kernel's table (have) contains, the daemon does not own, and the config refuses to adopt; see
// [model.Service.RefuseExisting].
func (r Running) Refused(c config.Config, have ipvs.Table) (config.Config, []ipvs.ServiceKey) {
	var rest []model.Service
	var refused []ipvs.ServiceKey
	kernel := plan.ByKey(have)
	for _, s := range c.Services {
		key := s.Spec.ServiceKey
		_, isOwned := r.policy[key]
		if s.RefuseExisting && !isOwned && kernel[key] != nil {
			refused = append(refused, key)
		} else {
			rest = append(rest, s)
		}
	}
	c.Services = rest
	return c, refused
}

// Gone returns the steps that delete the daemon's services which none of the configs declares, given the kernel's table
// (have). It only considers the services of policies for which isSelected returns true.
// It passes to Noted which connections the steps cut.
func (p Previewer) Gone(have ipvs.Table, isSelected func(policy string) bool, configs ...config.Config) []plan.Step {
	declared := map[ipvs.ServiceKey]bool{}
	for _, c := range configs {
		for _, s := range c.Services {
			declared[s.Spec.ServiceKey] = true
		}
	}
	var gone ipvs.Table
	for _, e := range have {
		policy, isOwned := p.Running.policy[e.ServiceKey]
		if isOwned && !declared[e.ServiceKey] && isSelected(policy) {
			gone = append(gone, e)
			p.warnOfDeletion(e)
		}
	}
	return plan.Plan(gone, nil)
}

// runningServers are the servers that the daemon has in one service.
type runningServers []status.ServerStatus

// listedIn returns the discovered servers that are also in the kernel's entry.
func (all runningServers) listedIn(e *ipvs.Entry) (listed []model.DynamicServer) {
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

// addServers adds to a list the servers that were added to the daemon at run time. Like the daemon after a reload, it
// ignores those that are invalid for the new declaration.
func (all runningServers) addServers(to *membership.List) {
	for _, srv := range all {
		if srv.Origin == model.OriginAdded {
			to.Add(memberOf(srv))
		}
	}
}

// memberOf rebuilds a server as it was added or discovered. Parse errors are ignored, because the daemon has formatted
// the values.
func memberOf(srv status.ServerStatus) model.DynamicServer {
	addr, _ := netip.ParseAddrPort(srv.Addr)
	tags, _ := model.NewTags(srv.Tags)
	weight := *cmp.Or(srv.DeclaredWeight, &srv.Weight)
	listed := adminStatesOf(srv).Of(model.OwnerSource)
	return model.DynamicServer{
		Addr:       addr,
		Name:       srv.Name,
		Weight:     weight,
		Tags:       tags,
		AdminState: listed.Kind,
	}
}

// restore gives the servers of a service the drains, maintenance, forces and weights that they have in the daemon. A
// weight that was set at run time only applies while the declared weight stays the same.
func (all runningServers) restore(s *service) {
	// A closure also keeps out the servers that the daemon does not have yet.
	closures := all.closures()
	for _, srv := range s.roster.Listed() {
		s.storeAdminStates(srv.Addr(), closures)
	}

	index := s.roster.Listed().Index()
	for i, running := range all {
		addr, _ := netip.ParseAddrPort(running.Addr)
		srv := index.Find(i, addr)
		if srv == nil {
			continue
		}
		s.storeAdminStates(addr, adminStatesOf(running))
		if f := running.Force; f != nil && !s.hasOneWriter() {
			waits := running.State != model.StateUp
			command := model.Override{By: f.By, Why: f.Why, For: f.Expires.Sub(f.Since), UnlessDead: waits}
			srv.SetForce(&model.OverrideRecord{Override: command, Since: f.Since})
		}
		if declared := running.DeclaredWeight; declared != nil && *declared == srv.Declared().Destination.Weight {
			srv.SetWeight(running.Weight, time.Now())
		}
	}
}

// closures returns the admin states of the commands that close the service, which each of its servers has.
func (all runningServers) closures() model.AdminStateSet {
	if len(all) == 0 {
		return nil
	}
	return adminStatesOf(all[0]).Without(func(o model.Owner) bool { return o.Kind() != model.OwnerClosure })
}

func adminStatesOf(srv status.ServerStatus) model.AdminStateSet {
	if srv.AdminState == nil {
		return nil
	}
	return append(model.AdminStateSet{*srv.AdminState}, srv.OtherAdminStates...)
}
