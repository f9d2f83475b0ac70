//go:build kernel

package e2e

import (
	"context"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
)

// drainFor is the deadline of the drains.
const drainFor = time.Hour

// A killOrder is an order that was sent. The daemon may not have answered it.
type killOrder struct {
	server *killServer
	request.Command
	sent   time.Time
	answer chan error
}

func (o *killOrder) String() string { return o.Do + " " + o.server.name }

// send resumes the server if it drains, or else drains it.
func (k *killings) send(s *killServer) *killOrder {
	s.touched = true
	o := &killOrder{
		server: s, sent: time.Now(), answer: make(chan error, 1),
		Command: request.Command{Do: "drain", Server: "192.168.31." + web[s.name] + ":80", Why: "told so", Deadline: drainFor.String()},
	}
	if s.mark != nil {
		o.Command = request.Command{Do: "resume", Server: o.Server}
	}
	client := api.NewClient(k.d.socket)
	go func() {
		_, err := client.Command(context.Background(), o.Command)
		o.answer <- err
	}()
	return o
}

// obey waits for the reply to an order, which must succeed.
func (k *killings) obey(o *killOrder) string {
	k.t.Helper()
	if err := <-o.answer; err != nil {
		k.t.Errorf("%v: %v", o, err)
	}
	k.obeyed(o)
	return o.String()
}

// settle finds out whether the daemon has carried out an order that it may not have answered before it
// was killed. It must have carried out every answered order.
func (k *killings) settle(o *killOrder) {
	k.t.Helper()
	if err := <-o.answer; err == nil {
		k.obeyed(o)
		return
	}
	k.orders.open++
	marked := false
	eventually(k.t, "the status has "+o.server.name, func() bool {
		s, ok := k.status()
		for _, srv := range s.Servers {
			if srv.Addr == o.Server {
				marked = srv.AdminState != nil
				return ok
			}
		}
		return false
	})
	if marked == (o.Do == "drain") {
		k.orders.done++
		o.done()
	}
}

// obeyed records an answered order.
func (k *killings) obeyed(o *killOrder) {
	k.orders.answered++
	o.done()
}

// done updates the server of a completed order.
func (o *killOrder) done() {
	o.server.mark = nil
	if o.Do == "drain" {
		o.server.mark = &killMark{o.sent.Add(drainFor), time.Now().Add(drainFor)}
	}
}
