package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"luavs/checks/check"
)

// A PostgreSQL check passes when a PostgreSQL server lets the user log in and the query
// succeeds. Without a password, a server passes too that asks for one. Use [NewPostgreSQL].
type PostgreSQL struct {
	client
	config *pgconn.Config // without what depends on the target
}

// defaultName is the user and the database that every PostgreSQL server has at first.
const defaultName = "postgres"

// NewPostgreSQL makes a check of its settings. The error names every mistake, each on a line of
// its own that begins with the setting's name in a policy.
func NewPostgreSQL(set Settings) (*PostgreSQL, error) {
	if err := set.mistakes(); err != nil {
		return nil, err
	}
	// The driver insists on its own parser, which also reads the environment and files of the
	// user. What could come from there is set here or replaced below.
	config, err := pgconn.ParseConfig("host=server port=1 user=user password=none dbname=none sslmode=disable passfile=/dev/null target_session_attrs=any connect_timeout=0")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL: %w", err)
	}
	config.User, config.Database = cmp.Or(set.User, defaultName), cmp.Or(set.Database, defaultName)
	config.RuntimeParams = map[string]string{"application_name": "luavs"}
	config.Fallbacks = nil
	config.MaxProtocolMessageBodyLen = maxReceived
	config.RequireAuth = ""
	if set.Password == "" && !set.PasswordFile.IsSet() {
		config.RequireAuth = "none" // a wrong password would be in the server's log
	}
	return &PostgreSQL{newClient("postgresql", set), config}, nil
}

// Check implements [check.Check].
func (c *PostgreSQL) Check(ctx context.Context, t check.Target) check.Result {
	return c.run(ctx, t, c.talk)
}

func (c *PostgreSQL) talk(r *check.Run, server *serverConn) error {
	session, err := c.login(r.Context, server)
	// The driver has no typed error for this case.
	asksForPassword := err != nil && server.password == "" && strings.Contains(err.Error(), "authentication method requirement")
	needsQuery := c.set.Query != "" || c.set.needsRole()
	switch {
	case err == nil:
	case asksForPassword && needsQuery:
		return check.Faultf(check.Status, "the server asks for a password, which the query needs")
	case asksForPassword:
		r.AddStep("asks for a password")
		return nil
	default:
		return postgresqlFault(r, server, err)
	}
	defer func() {
		session.Close(r.Context)
		server.Close() // ends what the driver may still do after an error
		<-session.CleanupDone()
	}()
	run := server.firstRowsDecide(func(query string, each func(row)) error {
		if err := queryPostgreSQL(r.Context, session, query, each); err != nil {
			return postgresqlFault(r, server, err)
		}
		return nil
	})
	fault := c.examine(r, postgresqlDialect, run)
	server.runID = c.askRunID(fault, postgresqlStartQuery, run)
	return fault
}

// login logs in over a connection, which the driver closes after an error.
func (c *PostgreSQL) login(ctx context.Context, server *serverConn) (*pgconn.PgConn, error) {
	config := c.config.Copy()
	config.Host, config.Port = server.addr.Addr().String(), server.addr.Port()
	config.TLSConfig, config.Password = server.tls, server.password
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	dialed := false
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed {
			return nil, errors.New("a run has one connection only")
		}
		dialed = true
		return server, nil
	}
	return pgconn.ConnectConfig(ctx, config)
}

// queryPostgreSQL runs a query and passes on its rows. The server ends the query soon after the
// run: it would not notice that the check is gone, and queries that wait for a lock would pile up
// until it is full.
func queryPostgreSQL(ctx context.Context, session *pgconn.PgConn, query string, each func(row)) error {
	if !isPgBouncerConsole(session) {
		query = fmt.Sprintf("SET LOCAL statement_timeout = %d; %s", serverLimit(ctx).Milliseconds(), query)
	}
	results := session.Exec(ctx, query)
	for results.NextResult() {
		rows := results.ResultReader()
		for rows.NextRow() {
			if r := rowOfPostgreSQL(rows.FieldDescriptions(), rows.Values()); len(r) > 0 {
				each(r)
			}
		}
	}
	return results.Close()
}

// isPgBouncerConsole reports whether the session is with PgBouncer's admin database, which takes
// only its own commands, one at a time.
func isPgBouncerConsole(session *pgconn.PgConn) bool {
	return strings.HasSuffix(session.ParameterStatus("server_version"), "/bouncer")
}

func rowOfPostgreSQL(columns []pgconn.FieldDescription, values [][]byte) row {
	r := make(row, min(len(columns), len(values)))
	for i := range r {
		r[i] = cell{column: columns[i].Name, text: string(values[i]), null: values[i] == nil}
	}
	return r
}

// pgBouncerLimits has the messages with which a full PgBouncer refuses a login. It has one code for all of its errors.
var pgBouncerLimits = []string{
	"no more connections allowed (max_client_conn)",
	"client connections exceeded (max_db_client_connections)",
	"client connections exceeded (max_user_client_connections)",
}

// isConnectionLimit reports whether a server has refused a login because it is full.
func isConnectionLimit(refused *pgconn.PgError) bool {
	const tooManyConnectionsCode = "53300"
	return refused.Code == tooManyConnectionsCode || slices.Contains(pgBouncerLimits, refused.Message)
}

const insufficientPrivilegeCode = "42501"

// postgresqlFault returns the fault for an error of the driver.
func postgresqlFault(r *check.Run, server *serverConn, err error) error {
	var refused *pgconn.PgError
	switch {
	case errors.As(err, &refused):
		fault := check.Faultf(check.Status, "%s: %s", refused.Code, refused.Message)
		switch {
		case isConnectionLimit(refused):
			return tooManyConnections{fault}
		case refused.Code == insufficientPrivilegeCode:
			return accessDenied{fault}
		}
		return fault
	case strings.Contains(err.Error(), "server refused TLS connection"):
		// The driver has no typed error for this case.
		return check.Faultf(check.TLS, "the server has no TLS")
	}
	return server.fault(r, "PostgreSQL", err)
}
