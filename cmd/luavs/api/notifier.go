package api

import (
	"context"
	"net/http"
)

const testedPath = "/v1/notifiers/tested"

// testedRequest is the body of POST /v1/notifiers/tested, and of its reply.
type testedRequest struct {
	ID string `json:"id"`
}

func (s *Server) notifierTested(ctx context.Context, request testedRequest) (testedRequest, error) {
	return request, s.NoteNotifierTest(ctx, request.ID)
}

// NoteNotifierTest tells the daemon that a test of one of its notifiers has been delivered.
func (c *Client) NoteNotifierTest(ctx context.Context, id string) error {
	return c.exchange(ctx, http.MethodPost, testedPath, testedRequest{ID: id}, new(testedRequest))
}
