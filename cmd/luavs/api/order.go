package api

import (
	"context"
	"net/http"

	"luavs/engine/control"
	"luavs/engine/status"
)

// OrderReply is the body of POST /v1/order.
type OrderReply struct {
	Servers []control.Ordered `json:"servers"`

	// Pauses are those that a resume has ended.
	Pauses []status.PauseStatus `json:"pauses,omitempty"`

	// Warning is for a command that has no server to carry it, and for Pauses.
	Warning string `json:"warning,omitempty"`
}

// orderRequest is the body of the request. It tells an empty owner, as from an unset variable, from none.
type orderRequest struct {
	control.Order
	Owner *string `json:"owner"`
}

func (s *Server) order(ctx context.Context, request orderRequest) (OrderReply, error) {
	o := request.Order
	if request.Owner != nil {
		o.Owner, o.OwnOnly = *request.Owner, true
	}
	o.By = peerName(ctx)
	key, hasKey := keyOf(ctx)
	if hasKey {
		if err := key.permitOrder(o); err != nil {
			return OrderReply{}, err
		}
		o.By, o.Within = key.Name, key.Services
	}

	// Only requests on the admin socket have no key, and only they may change pauses.
	mayEndPauses := !hasKey && s.Pause != nil && mayNamePauses(o)
	if mayEndPauses {
		return s.resume(ctx, o)
	}
	return s.submit(ctx, o)
}

// submit passes an order to the daemon.
func (s *Server) submit(ctx context.Context, o control.Order) (OrderReply, error) {
	servers, err := s.Order(ctx, o)
	reply := OrderReply{Servers: servers}
	if len(servers) == 0 && s.Unsaved != nil {
		reply.Warning = s.Unsaved()
	}
	return reply, err
}

// Order is like [Client.Submit], but returns only the servers.
func (c *Client) Order(ctx context.Context, o control.Order) ([]control.Ordered, error) {
	reply, err := c.Submit(ctx, o)
	return reply.Servers, err
}

// Submit makes the daemon carry out an order, such as a drain or a resume.
func (c *Client) Submit(ctx context.Context, o control.Order) (OrderReply, error) {
	var reply OrderReply
	err := c.exchange(ctx, http.MethodPost, "/v1/order", o, &reply)
	return reply, err
}
