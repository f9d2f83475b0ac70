package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// A commandResult is what --json prints.
type commandResult struct {
	Changed bool           `json:"changed"`
	Servers []serverResult `json:"servers"`
}

type serverResult struct {
	request.Result
	Changed bool `json:"changed"`
}

// sendForJSON sends a command, and prints its result if it was carried out, even in part. It compares the status before
// and after the command, which works with a daemon of any version.
func sendForJSON(ctx context.Context, client *api.Client, cmd request.Command, w io.Writer) (api.CommandReply, error) {
	before, err := readSettings(ctx, client)
	if err != nil {
		return api.CommandReply{}, err
	}
	reply, commandErr := client.Submit(ctx, cmd)
	if commandErr != nil && len(reply.Servers) == 0 {
		return reply, commandErr
	}
	after, err := readSettings(ctx, client)
	if err != nil {
		return reply, fmt.Errorf("%s was carried out, but its effect is unknown: %w", cmd.Do, err)
	}

	// A command without servers has resumed a VIP, a director or pauses, and would have failed if there was nothing to
	// resume.
	hasResumedOthers := len(reply.Servers) == 0 || len(reply.Pauses) > 0
	result := commandResult{Changed: hasResumedOthers, Servers: []serverResult{}}
	for _, s := range reply.Servers {
		key := status.ServerKey{Service: s.Service, Addr: s.Server}
		changed := !before[key].equal(after[key])
		result.Servers = append(result.Servers, serverResult{s, changed})
		result.Changed = result.Changed || changed
	}
	return reply, cmp.Or(commandErr, json.NewEncoder(w).Encode(result))
}

// serverSettings are what commands can set for a server. They are zero for a server that does not exist.
type serverSettings struct {
	name, origin  string
	weight        int
	weightWhy     string
	weightExpires time.Time
	forceExpires  time.Time
	adminStates   []model.AdminState
}

// readSettings returns the settings of all servers, including those that a source has dropped while they had a mark.
func readSettings(ctx context.Context, client *api.Client) (map[status.ServerKey]serverSettings, error) {
	current, err := client.Status(ctx)
	if err != nil {
		return nil, err
	}
	all := map[status.ServerKey]serverSettings{}
	for _, s := range current.AllServices() {
		addSettings(all, s)
	}
	return all, nil
}

func addSettings(all map[status.ServerKey]serverSettings, s *status.ServiceStatus) {
	for _, srv := range s.AllServers() {
		settings := serverSettings{name: srv.Name, origin: srv.Origin, weight: srv.Weight}
		if set := srv.WeightOverride; set != nil {
			settings.weightWhy, settings.weightExpires = set.Why, set.Expires
		}
		if srv.Force != nil {
			settings.forceExpires = srv.Force.Expires
		}
		if srv.AdminState != nil {
			settings.adminStates = append(srv.OtherAdminStates, *srv.AdminState)
		}
		all[status.ServerKey{Service: s.Service, Addr: srv.Addr}] = settings
	}
	if c := s.Closure; c != nil {
		closure := model.AdminState{Owner: c.Owner, Why: c.Why, Expires: c.Expires}
		whole := status.ServerKey{Service: s.Service, Addr: status.AllServers}
		all[whole] = serverSettings{adminStates: []model.AdminState{closure}}
	}
	for _, absent := range s.Absent {
		key := status.ServerKey{Service: s.Service, Addr: absent.Addr.String()}
		settings := all[key]
		settings.adminStates = append(settings.adminStates, absent.AdminState)
		all[key] = settings
	}
}

func (s serverSettings) equal(other serverSettings) bool {
	hasSameWeight := s.weight == other.weight && s.weightWhy == other.weightWhy && s.weightExpires.Equal(other.weightExpires)
	return s.name == other.name && s.origin == other.origin && hasSameWeight && s.forceExpires.Equal(other.forceExpires) &&
		slices.Equal(requested(s.adminStates), requested(other.adminStates))
}

// requested returns what was asked for in some marks, sorted by owner. It leaves out who asked and when, and how far a
// drain has progressed.
func requested(adminStates []model.AdminState) (all []model.AdminState) {
	for _, m := range adminStates {
		m.By = ""
		m.Since = time.Time{}
		m.Out = time.Time{}
		m.Until = m.Until.UTC()
		m.Expires = m.Expires.UTC()
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b model.AdminState) int { return cmp.Compare(a.Owner, b.Owner) })
	return all
}
