package leadership

import (
	"context"
	"net/netip"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// Leadership returns who is in charge of the policy as a whole. Unlike [Elections.Query], it does not wait for an election.
func (e Elections) Leadership(job string) model.Leadership {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	results := e.Query(ctx, job)

	if vip, isElected := electionOf(results.vips, netip.Addr{}); isElected {
		location := masterOf(vip).Location
		lead := model.Leadership{IsHere: location == Here, Since: vip.Since, IsOffline: vip.Offline}
		if location == Elsewhere {
			lead.Other = nameAt(e.Candidate.Group, vip.Master)
		}
		return lead
	}

	leader := results.Leader
	lead := model.Leadership{IsAlone: leader.Basis == Alone, IsHere: leader.Location == Here, IsOffline: leader.Location == Unknown}
	if leader.Location == Elsewhere {
		lead.Other = nameOfLeader(e.Candidate.Group, job)
	}
	return lead
}

// nameAt returns the name of the peer with an address, or else the address.
func nameAt(group *cluster.Group, addr netip.Addr) string {
	for _, peer := range statusOf(group).Peers {
		if peer.Address.Addr() == addr && peer.Name != "" {
			return peer.Name
		}
	}
	return addr.String()
}

// nameOfLeader returns "" if no director leads a job.
func nameOfLeader(group *cluster.Group, job string) string {
	for _, director := range statusOf(group).Directors {
		if slices.Contains(director.Leads, job) {
			return director.Name
		}
	}
	return ""
}

// statusOf returns the zero status if nothing is shared.
func statusOf(group *cluster.Group) cluster.Status {
	if group == nil {
		return cluster.Status{}
	}
	if s := group.Status(); s != nil {
		return *s
	}
	return cluster.Status{}
}
