package api

import (
	"context"
	"net/http"

	"luavs/engine/control/request"
	"luavs/engine/status"
)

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

func (s *Server) command(ctx context.Context, request commandRequest) (CommandReply, error) {
	cmd := request.Command
	if request.Owner != nil {
		cmd.Owner, cmd.OwnOnly = *request.Owner, true
	}
	cmd.By = peerName(ctx)
	key, hasKey := keyOf(ctx)
	if hasKey {
		if err := key.permitCommand(cmd); err != nil {
			return CommandReply{}, err
		}
		cmd.By, cmd.Within = key.Name, key.Services
	}

	// Only requests on the admin socket have no key, and only they may change pauses.
	mayEndPauses := !hasKey && s.Pause != nil && mayNamePauses(cmd)
	if mayEndPauses {
		return s.resume(ctx, cmd)
	}
	return s.submit(ctx, cmd)
}

// submit passes a command to the daemon.
func (s *Server) submit(ctx context.Context, cmd request.Command) (CommandReply, error) {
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
