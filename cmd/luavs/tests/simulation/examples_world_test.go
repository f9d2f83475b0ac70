package simulation

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// This file has the parts of the world that only examples use. They name many protocols and products, so each check
// only asks whether its server responds, and each source lists what the registry has.

// lookEvery is the interval of the checks and sources that would otherwise wait for a file or a report.
const lookEvery = 3 * time.Second

// simplify replaces the sources of a virtual server.
func (d *director) simplify(service *model.Service) {
	for i := range service.Sources {
		service.Sources[i].Source, service.Sources[i].Every = plainSource{d}, lookEvery
	}
}

func (d *director) simplifyCheck(c *model.Check) {
	c.Probe = &probe{director: d}
	if c.Schedule == nil || c.Timeout == 0 {
		c.Schedule, c.Timeout = schedule.Every(lookEvery), time.Second
	}
}

type plainSource struct{ director *director }

func (s plainSource) List(ctx context.Context) (model.Listing, error) {
	w := s.director.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.registry.isAway {
		return model.Listing{}, check.Reply{Reach: check.Refuses}.Await(ctx)
	}
	s.director.lastList = w.registry
	var list model.Listing
	for _, n := range listedServers {
		if !w.registry.omits(n) {
			list.Members = append(list.Members, model.DynamicServer{Addr: w.site.addr(n), Weight: defaultWeight})
		}
	}
	return list, nil
}

// toolsReply returns how programs and the APIs that a policy calls respond.
func (w *world) toolsReply() (reply check.Reply) {
	w.locked(func() { reply.Reach = w.tools })
	return reply
}

// runProgram takes long enough to be interrupted.
func (w *world) runProgram(ctx context.Context, _ string, _ map[string]string) (check.Reply, error) {
	reply := w.toolsReply()
	reply.After = 20 * time.Second
	return reply, reply.Await(ctx)
}

// replyFrom returns whether a request to a real server, or to any API, gets a response.
func (d *director) replyFrom(host string) check.Reply {
	if ip, err := netip.ParseAddr(host); err == nil {
		if n := d.world.site.serverOn(ip); n != otherServer {
			return d.replyOf(n)
		}
	}
	return d.world.toolsReply()
}

// serveAnything responds as Prometheus and as the catalogue of Consul do, and with an empty body otherwise.
func serveAnything(response http.ResponseWriter, request *http.Request) {
	switch request.URL.Path {
	case "/api/v1/query":
		values := []string{"0", "0.9", "NaN"}
		const sample = `{"data": {"resultType": "vector", "result": [{"metric": {"instance": "192.168.0.1:9100"}, "value": [0, %q]}]}}`
		fmt.Fprintf(response, sample, values[time.Now().Minute()%len(values)])
	case "/v1/catalog/services":
		response.Header().Set("X-Consul-Index", "1")
		fmt.Fprint(response, `{"shop": ["vip=203.0.113.10:80"]}`)
	}
}
