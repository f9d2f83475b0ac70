package registrytest

import (
	"fmt"
	"net/http"
	"testing"

	"luavs/internal/testkit/servertest"
)

const (
	tokenAccessor    = "7e57c0de-0000-4000-8000-000000000003"
	managementPolicy = "00000000-0000-0000-0000-000000000001" // built into Consul
)

// realConsul is one Consul server without a disk, which denies everything to clients without a token.
type realConsul struct {
	process  *process
	line     string
	accepted bool
}

func startConsul(t testing.TB, program string) *realConsul {
	p := newProcess(t, "http", adminToken, &http.Transport{})
	config := p.Write("consul.hcl", fmt.Sprintf(`
		disable_update_check = true
		connect { enabled = false }
		ports { http = PORT, dns = -1, grpc = -1, serf_wan = -1, serf_lan = %d, server = %d }
		acl { enabled = true, default_policy = "deny", tokens { master = %q } }`,
		servertest.Port(t).Port(), servertest.Port(t).Port(), adminToken))
	c := &realConsul{process: p, line: program + " agent -dev -node test -bind 127.0.0.1 -log-level warn -config-file " + config}
	c.restartEmpty()
	return c
}

func (c *realConsul) restartEmpty() {
	c.process.run(c.line)
	c.process.must(http.MethodGet, "/v1/acl/policy/"+managementPolicy, nil)
	c.accepted = false
}

func (c *realConsul) compact() {}

func (c *realConsul) acceptToken(accept bool) {
	switch {
	case accept == c.accepted:
		return
	case accept:
		c.process.must(http.MethodPut, "/v1/acl/token", Object{
			"AccessorID": tokenAccessor, "SecretID": Token, "Policies": []Object{{"ID": managementPolicy}},
		})
	default:
		c.process.must(http.MethodDelete, "/v1/acl/token/"+tokenAccessor, nil)
	}
	c.accepted = accept
	c.process.awaitToken("/v1/catalog/services", accept)
}

func (c *realConsul) register(service string, s Server) {
	node := consulNode(service, s.Name)
	c.process.must(http.MethodPut, "/v1/catalog/register", Object{
		"Node": node, "Address": s.Addr.Addr(), "Service": consulService(service, s), "Checks": consulChecks(service, s),
	})
	if s.Health != Leaving {
		c.process.must(http.MethodPut, "/v1/catalog/deregister", Object{"Node": node, "CheckID": maintenanceCheck(s)})
	}
}

func (c *realConsul) deregister(service, name string) {
	c.process.must(http.MethodPut, "/v1/catalog/deregister", Object{"Node": consulNode(service, name)})
}

// consulNode returns the node of a server. Each has its own.
func consulNode(service, name string) string { return service + "-" + name }

func maintenanceCheck(s Server) string { return "_service_maintenance:" + s.Name }

// consulService returns an instance without an address, as is the default: its node has it.
func consulService(service string, s Server) Object {
	return Object{
		"ID": s.Name, "Service": service, "Address": "", "Port": s.Addr.Port(), "Tags": append([]string{}, s.Tags...),
		"Meta": s.Meta, "Weights": Object{"Passing": max(s.Weight, 1), "Warning": 1},
	}
}

func consulChecks(service string, s Server) []Object {
	check := func(id string, status Health) Object {
		return Object{"Node": consulNode(service, s.Name), "CheckID": id, "Name": id, "Status": status, "ServiceID": s.Name}
	}
	own := "service:" + s.Name
	switch s.Health {
	case Passing:
		return []Object{check(own, "passing")}
	case Leaving:
		return []Object{check(maintenanceCheck(s), Critical), check(own, "passing")}
	}
	return []Object{check(own, s.Health)}
}
