package database

import (
	"context"
	"net/netip"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
)

// A client is what the checks of all kinds of servers have in common.
type client struct {
	kind string // the check's name in a policy
	set  Settings
	tls  *tlsclient.Client
}

func newClient(kind string, set Settings) client {
	return client{kind: kind, set: set, tls: tlsclient.NewClient(set.TLSSettings)}
}

// String is the identity of the check.
func (c *client) String() string { return c.set.describe(new(check.Identity), c.kind) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c *client) Label() string { return c.set.describe(&check.Identity{IsLabel: true}, c.kind) }

// Asks returns the address that is asked about a server.
func (c *client) Asks(server netip.AddrPort) netip.AddrPort { return c.set.Route.Asks(server) }

// run connects and has a driver talk to the server.
func (c *client) run(ctx context.Context, t check.Target, talk func(*check.Run, *serverConn) error) check.Result {
	r := check.Start(ctx)
	password, err := c.set.PasswordFile.Or(c.set.Password)
	if err != nil {
		return r.Failed(err)
	}
	conn, hangUp, err := connect.Dial(r, c.set.Route, t)
	if err != nil {
		return r.Failed(err)
	}
	defer hangUp()
	if err := connect.SendProxyHeader(r, conn, c.set.Proxy); err != nil {
		return r.Failed(err)
	}
	server := &serverConn{Conn: conn, left: maxReceived, addr: c.set.Route.Address(t)}
	server.password = password
	result := c.converse(r, server, talk)
	if result.Outcome != check.Fail || result.Standby {
		result.RunID = server.runID
	}
	return result
}

// converse has a driver talk to a connected server, over TLS if the check requires that.
func (c *client) converse(r *check.Run, server *serverConn, talk func(*check.Run, *serverConn) error) check.Result {
	if !c.set.TLS {
		return resultOf(r, talk(r, server))
	}
	config, judgeExpiry := c.tls.DriverConfig(r, server.addr.Addr())
	if config == nil {
		return r.Failed(judgeExpiry())
	}
	server.tls = config
	if err := talk(r, server); err != nil {
		return resultOf(r, err)
	}
	return r.Result(judgeExpiry())
}

// A queryFunc runs a query in a session and passes on its rows. Its error is a fault.
type queryFunc func(query string, each func(row)) error

// examine asks a server that has accepted the login for its role, runs the query, and asks a replica for its lag.
func (c *client) examine(r *check.Run, d dialect, run queryFunc) error {
	r.AddStep("logged in")
	role, err := c.examineRole(r, d, run)
	if err != nil {
		return err
	}
	if err := c.examineQuery(r, run); err != nil {
		return err
	}
	if c.set.MaxLag == 0 || role != Replica {
		return nil
	}
	return d.examineLag(r, c.set.MaxLag, run)
}

// examineRole returns the role of the server, or [AnyRole] if the check does not depend on it.
func (c *client) examineRole(r *check.Run, d dialect, run queryFunc) (Role, error) {
	if !c.set.needsRole() {
		return AnyRole, nil
	}
	role, err := askRole(d.replicaQuery, run)
	if err != nil {
		return AnyRole, err
	}
	return role, judgeRole(r, role, c.set.Role)
}

func (c *client) examineQuery(r *check.Run, run queryFunc) error {
	if c.set.Query == "" {
		return nil
	}
	v := &rowValidator{set: &c.set}
	if err := run(c.set.Query, v.add); err != nil {
		return err
	}
	return v.conclude(r)
}
