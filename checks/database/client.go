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

// examine asks a server that has accepted the login for its role, and runs the query.
func (c *client) examine(r *check.Run, replicaQuery string, run queryFunc) error {
	r.AddStep("logged in")
	if c.set.Role != AnyRole {
		if err := askRole(r, c.set.Role, replicaQuery, run); err != nil {
			return err
		}
	}
	if c.set.Query == "" {
		return nil
	}
	v := &rowValidator{set: &c.set}
	if err := run(c.set.Query, v.add); err != nil {
		return err
	}
	return v.conclude(r)
}

// Simulate implements [check.Simulator]. The text of the reply is the role of the server or "busy", or the value
// that the check evaluates.
func (c *client) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Connect(ctx)
	if err == nil && c.set.TLS {
		err = c.tls.JudgeReply(r, a)
	}
	if err != nil {
		return r.Failed(err)
	}
	role := Role(a.Text)
	isRole := role == Primary || role == Replica
	switch {
	case c.set.Role != AnyRole && isRole:
		err = judgeRole(r, role, c.set.Role)
	case c.set.Role != AnyRole && a.Text == "busy":
		err = tooManyConnections{check.Faultf(check.Status, "too many connections")}
	case c.set.Query != "" && a.Text != "":
		v := &rowValidator{set: &c.set}
		v.add(row{{column: c.set.Column, text: a.Text}})
		err = v.conclude(r)
	case c.set.Role != AnyRole && a.Text != "":
		err = check.Faultf(check.Protocol, "role %s, want %s or %s", check.Quote(a.Text), Primary, Replica)
	}
	return resultOf(r, err)
}
