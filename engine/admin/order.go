package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"luavs/engine"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// OrderReply is the body of POST /v1/order.
type OrderReply struct {
	Servers []engine.Ordered `json:"servers"`

	// Pauses are those that a resume has ended.
	Pauses []status.PauseStatus `json:"pauses,omitempty"`

	// Warning is for a command that has no server to carry it, and for Pauses.
	Warning string `json:"warning,omitempty"`
}

// orderRequest is the body of the request. It tells an empty owner, as from an unset variable, from none.
type orderRequest struct {
	engine.Order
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
func (s *Server) submit(ctx context.Context, o engine.Order) (OrderReply, error) {
	servers, err := s.Order(ctx, o)
	reply := OrderReply{Servers: servers}
	if len(servers) == 0 && s.Unsaved != nil {
		reply.Warning = s.Unsaved()
	}
	return reply, err
}

// Order is like [Client.Submit], but returns only the servers.
func (c *Client) Order(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	reply, err := c.Submit(ctx, o)
	return reply.Servers, err
}

// These are the minor versions of the first daemons that know Grace and Repeat, and Services.
const (
	firstMinorWithGrace    = 4
	firstMinorWithServices = 18
)

var errOnlyOneService = errors.New("the daemon is older than 0.18.0, so it takes only one virtual server; " +
	"nothing was changed; give a command for each, or restart the daemon to upgrade")

// Submit makes the daemon carry out an order, such as a drain or a resume.
//
// A daemon before 0.4.0 rejects Grace and Repeat. The order is still useful without them, so it is sent again, and the
// warning of the first server, or the error, says what was left out.
func (c *Client) Submit(ctx context.Context, o engine.Order) (OrderReply, error) {
	reply, err := c.sendOrder(ctx, o)
	newer := newerOptions(o)

	// An older daemon rejects an unknown option with the status 400, before it changes anything. After any other
	// failure the order may have been carried out, so it must not be sent again.
	isBadRequest := errors.As(err, new(badRequest))
	if isBadRequest && o.Services != nil && c.isOlderThan(ctx, firstMinorWithServices) {
		return reply, errOnlyOneService
	}
	mayBeUnknownOption := isBadRequest && len(newer) > 0
	if !mayBeUnknownOption || !c.isOlderThan(ctx, firstMinorWithGrace) {
		return reply, err
	}

	o.Grace = ""
	o.Repeat = false
	note := "the daemon is older than 0.4.0, so " + strings.Join(newer, ", and ") + "; restart it to upgrade"
	reply, err = c.sendOrder(ctx, o)
	if err != nil {
		return reply, fmt.Errorf("%w (%s)", err, note)
	}
	if len(reply.Servers) > 0 {
		reply.Servers[0].Warning = strings.TrimSpace(reply.Servers[0].Warning + "\n" + note)
	}
	return reply, nil
}

func (c *Client) sendOrder(ctx context.Context, o engine.Order) (OrderReply, error) {
	var reply OrderReply
	err := c.exchange(ctx, http.MethodPost, "/v1/order", o, &reply)
	return reply, err
}

// newerOptions describes the loss of each option of an order that daemons before 0.4.0 lack.
func newerOptions(o engine.Order) (losses []string) {
	if o.Grace != "" {
		losses = append(losses, "it ignores the grace period of "+o.Grace)
	}
	if o.Repeat {
		losses = append(losses, "it cannot repeat a resume")
	}
	return losses
}

// isOlderThan reports whether the daemon is known to predate a minor version. The first release reports no version.
func (c *Client) isOlderThan(ctx context.Context, firstMinor int) bool {
	s, err := c.StatusOf(ctx, outlook.Query{Trouble: true, Brief: true})
	if err != nil {
		return false
	}
	var minor int
	_, err = fmt.Sscanf(s.Version, "0.%d", &minor)
	// No release is called 0.0, so that is a build with a version of its own.
	isRelease := err == nil && minor > 0
	isEarlierRelease := isRelease && minor < firstMinor
	return s.Version == "" || isEarlierRelease
}
