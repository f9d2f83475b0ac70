package api

import (
	"context"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// A scope is what a request may see.
type scope struct {
	status   status.Stream
	services *[]history.Subject // nil: all
}

// scopeOf returns the scope of some virtual servers, or of everything if names is nil.
func (s *Server) scopeOf(ctx context.Context, names *[]string) (scope, error) {
	all, err := s.stream(ctx)
	if err != nil || names == nil {
		return scope{status: all}, err
	}
	// This lists what is visible, so that a new field of the status stays hidden until it is added here.
	visible := status.Status{Policies: []status.PolicyStatus{}, Problems: []string{}, Share: membership(all.Share), Now: all.Now, Host: all.Host, Version: all.Version}
	visible.Director = all.Director
	var subjects []history.Subject
	err = all.Each(func(p *status.PolicyStatus, service status.ServiceStatus) {
		subject := history.Subject{Service: service.Service, Name: service.Name}
		if !slices.ContainsFunc(*names, subject.IsService) {
			return
		}
		subjects = append(subjects, subject)
		if n := len(visible.Policies); n == 0 || visible.Policies[n-1].Name != p.Name {
			visible.Policies = append(visible.Policies, status.PolicyStatus{Name: p.Name, Since: p.Since, Removed: p.Removed})
		}
		policy := &visible.Policies[len(visible.Policies)-1]
		policy.Services = append(policy.Services, service)
	})
	return scope{status.StreamOf(visible), &subjects}, err
}

// membership returns who is in a cluster, without the jobs and problems that may be about any virtual server.
func membership(all *cluster.Status) *cluster.Status {
	if all == nil {
		return nil
	}
	visible := &cluster.Status{Name: all.Name, Directors: []cluster.Director{}, Abstains: all.Abstains, CutOff: all.CutOff}
	for _, d := range all.Directors {
		visible.Directors = append(visible.Directors, cluster.Director{Name: d.Name, Version: d.Version, Abstains: d.Abstains})
	}
	for _, p := range all.Peers {
		p.Problem, p.Takeover.Reason, p.Takeover.Tracked = "", "", ""
		visible.Peers = append(visible.Peers, p)
	}
	return visible
}
