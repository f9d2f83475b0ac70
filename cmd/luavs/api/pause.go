package api

import (
	"context"
	"net/http"

	"luavs/engine/control/request"
	"luavs/engine/status"
)

const pausePath = "/v1/jobs/pause"

// PauseReply is the body of POST /v1/jobs/pause.
type PauseReply struct {
	// Pauses are those that were set or ended.
	Pauses []status.PauseStatus `json:"pauses"`

	// Warning has a line for each reason why the command may not hold after a restart or a failover.
	Warning string `json:"warning,omitempty"`
}

func (s *Server) pause(ctx context.Context, request request.Pause) (PauseReply, error) {
	request.By = peerName(ctx)
	return s.Pause(ctx, request)
}

// Pause makes the daemon pause or resume jobs, remedies, windows or notifiers.
func (c *Client) Pause(ctx context.Context, r request.Pause) (reply PauseReply, err error) {
	err = c.exchange(ctx, http.MethodPost, pausePath, r, &reply)
	return reply, err
}
