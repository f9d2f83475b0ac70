package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/pool/override"
	"luavs/engine/status"
)

// A command goes to the daemon with the name and the limits of its sender, which the body cannot set. On the admin socket,
// a resume can also end pauses.

// CommandReply is the body of POST /v1/order.
type CommandReply struct {
	Servers []request.Result `json:"servers"`

	// Pauses are those that a resume has ended.
	Pauses []status.PauseStatus `json:"pauses,omitempty"`

	// Warning is for a command that has no server to carry it, and for Pauses.
	Warning string `json:"warning,omitempty"`
}

// commandRequest is the body of the request. It tells an empty owner, as from an unset variable, from none.
type commandRequest struct {
	request.Command
	Owner *string `json:"owner"`
}

func (s *Server) command(ctx context.Context, body commandRequest) (CommandReply, error) {
	cmd := body.From(peerName(ctx))
	if body.Owner != nil {
		cmd.Owner, cmd.OwnOnly = *body.Owner, true
	}
	key, hasKey := keyOf(ctx)
	if hasKey {
		if err := key.permitCommand(cmd.Command); err != nil {
			return CommandReply{}, err
		}
		cmd.By, cmd.Within = key.Name, key.Within()
	}

	// Only requests on the admin socket have no key, and only they may change pauses.
	mayEndPauses := !hasKey && s.PausesOf != nil && mayNamePauses(cmd)
	if mayEndPauses {
		return s.resume(ctx, cmd)
	}
	return s.submit(ctx, cmd)
}

// submit passes a command to the daemon.
func (s *Server) submit(ctx context.Context, cmd request.Submission) (CommandReply, error) {
	servers, err := s.Command(ctx, cmd)
	reply := CommandReply{Servers: servers}
	if len(servers) == 0 && s.Unsaved != nil {
		reply.Warning = s.Unsaved()
	}
	return reply, err
}

// Command is like [Client.Submit], but returns only the servers.
func (c *Client) Command(ctx context.Context, cmd request.Command) ([]request.Result, error) {
	reply, err := c.Submit(ctx, cmd)
	return reply.Servers, err
}

// Submit makes the daemon carry out a command, such as a drain or a resume.
func (c *Client) Submit(ctx context.Context, cmd request.Command) (CommandReply, error) {
	var reply CommandReply
	err := c.exchange(ctx, http.MethodPost, "/v1/order", cmd, &reply)
	return reply, err
}

// mayNamePauses reports whether a command is a resume without any option that makes sense only for servers.
func mayNamePauses(cmd request.Submission) bool {
	plain := request.Command{
		Do: request.DoResume, Server: cmd.Server, Servers: cmd.Servers, All: cmd.All,
		Repeat: cmd.Repeat, Why: cmd.Why,
	}
	return reflect.DeepEqual(cmd, plain.From(cmd.By))
}

// resume carries out a resume whose names can also stand for pauses. If one name is wrong, nothing changes.
//
// Servers come first, because a window that starts again would keep them from being resumed.
func (s *Server) resume(ctx context.Context, cmd request.Submission) (reply CommandReply, err error) {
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
func (s *Server) resolve(ctx context.Context, cmd request.Submission) (paused, others []string, err error) {
	meant, err := s.PausesOf(ctx, cmd)
	for _, p := range meant {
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
