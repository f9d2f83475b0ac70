package api

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/pool/override"
)

// mayNamePauses reports whether a command is a resume without any option that makes sense only for servers.
func mayNamePauses(cmd request.Command) bool {
	plain := request.Command{
		Do: request.DoResume, Server: cmd.Server, Servers: cmd.Servers, All: cmd.All,
		Repeat: cmd.Repeat, Why: cmd.Why, By: cmd.By,
	}
	return reflect.DeepEqual(cmd, plain)
}

// resume carries out a resume whose names can also stand for pauses. If one name is wrong, nothing changes.
//
// Servers come first, because a window that starts again would keep them from being resumed.
func (s *Server) resume(ctx context.Context, cmd request.Command) (reply CommandReply, err error) {
	paused, others, err := s.resolve(ctx, cmd)
	if err != nil {
		return reply, err
	}
	if len(paused) == 0 {
		reply, err = s.submit(ctx, cmd)
		return reply, mentionPauses(err)
	}

	if len(others) > 0 {
		cmd.Server, cmd.Servers = "", others
		reply, err = s.submit(ctx, cmd)
		if err != nil {
			return reply, mentionStillPaused(mentionPauses(err), paused)
		}
	}
	ended, err := s.Pause(ctx, request.Pause{Names: paused, Resume: true, Why: cmd.Why, By: cmd.By})
	reply.Pauses, reply.Warning = ended.Pauses, ended.Warning
	return reply, err
}

// resolve divides the names of a resume into those that stand for pauses, and all others.
func (s *Server) resolve(ctx context.Context, cmd request.Command) (paused, others []string, err error) {
	meant, err := s.Pause(ctx, request.Pause{Resolve: &cmd})
	for _, p := range meant.Pauses {
		paused = append(paused, p.Name)
	}

	all := override.Names(cmd.Server, cmd.Servers)
	others = slices.DeleteFunc(all, func(name string) bool { return slices.Contains(paused, name) })
	return paused, others, err
}

// mentionStillPaused completes the error of a resume with the pauses that it has not ended. An operator could otherwise
// take it for a remark about a pause that has expired, and leave the pager paused.
func mentionStillPaused(err error, paused []string) error {
	names := slices.Compact(slices.Sorted(slices.Values(paused)))
	return fmt.Errorf("%w; still paused: %s; correct the command and repeat it", err, strings.Join(names, ", "))
}

// mentionPauses completes the error for an unknown server, whose name may be that of something that can be paused.
func mentionPauses(err error) error {
	if errors.Is(err, override.ErrUnknownServer) {
		return fmt.Errorf("%w; nothing with that name is paused either", err)
	}
	return err
}
