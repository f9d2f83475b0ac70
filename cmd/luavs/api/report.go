package api

import (
	"context"
	"net/http"

	"luavs/engine/control/request"
)

// reportReply is the body of POST /v1/report.
type reportReply struct {
	Reached []string `json:"reached"`
}

func (s *Server) report(ctx context.Context, r request.Report) (reportReply, error) {
	if key, has := keyOf(ctx); has {
		r.By, r.Within = key.Name, key.Within()
	}
	reached, err := s.Report(ctx, r)
	return reportReply{reached}, err
}

// Report sends the daemon the health of a server, and returns the checks that have received it.
func (c *Client) Report(ctx context.Context, r request.Report) (reached []string, err error) {
	var reply reportReply
	err = c.exchange(ctx, http.MethodPost, "/v1/report", r, &reply)
	return reply.Reached, err
}
