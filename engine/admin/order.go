package admin

import (
	"context"
	"net/http"
	"strings"

	"luavs/engine"
)

// orderReply is the body of POST /v1/order.
type orderReply struct {
	Servers []engine.Ordered `json:"servers"`
}

// orderRequest is the body of the request. It tells an empty owner, as from an unset variable, from none.
type orderRequest struct {
	engine.Order
	Owner *string `json:"owner"`
}

func (s *Server) order(ctx context.Context, request orderRequest) (orderReply, error) {
	o := request.Order
	if request.Owner != nil {
		o.Owner, o.OwnOnly = *request.Owner, true
	}
	o.By = peerName(ctx)
	if key, has := keyOf(ctx); has {
		if err := key.permitOrder(o); err != nil {
			return orderReply{}, err
		}
		o.By, o.Within = key.Name, key.Services
	}
	servers, err := s.Order(ctx, o)
	return orderReply{servers}, err
}

// Order makes the daemon drain or resume servers, or put them in maintenance, and returns them.
func (c *Client) Order(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	var reply orderReply
	err := c.exchange(ctx, http.MethodPost, "/v1/order", o, &reply)
	if err != nil && (o.Grace != "" || o.Repeat) && strings.Contains(err.Error(), "json: unknown field") {
		o.Grace, o.Repeat = "", false // daemons before 0.4.0 reject them, and the order is still useful
		return c.Order(ctx, o)
	}
	return reply.Servers, err
}
