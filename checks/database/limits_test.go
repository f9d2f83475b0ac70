package database

import (
	"bytes"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"luavs/checks/check"
)

func TestOnlyALimitOfOpenConnectionsMeansAFullServer(t *testing.T) {
	r := check.Start(t.Context())
	account := func(limit string) error {
		message := "User 'health' has exceeded the '" + limit + "' resource (current value: 5)"
		return mysqlFault(r, nil, &mysql.MySQLError{Number: 1226, Message: message})
	}
	pgBouncer := func(message string) error {
		return postgresqlFault(r, nil, &pgconn.PgError{Code: "08P01", Message: message})
	}
	for _, tt := range []struct {
		fault    error
		want     check.Outcome
		wantBusy bool
	}{
		{account("max_user_connections"), check.Fail, true},
		{account("max_connections_per_hour"), check.Unknown, false},
		{account("max_questions"), check.Unknown, false},
		{pgBouncer("no more connections allowed (max_client_conn)"), check.Fail, true},
		{pgBouncer("client connections exceeded (max_db_client_connections)"), check.Fail, true},
		{pgBouncer("client connections exceeded (max_user_client_connections)"), check.Fail, true},
		{pgBouncer("query_wait_timeout"), check.Fail, false},
	} {
		got := resultOf(r, tt.fault)
		if got.Outcome != tt.want || got.Busy != tt.wantBusy {
			t.Errorf("%v: got %v and busy %v, want %v and %v", tt.fault, got.Outcome, got.Busy, tt.want, tt.wantBusy)
		}
	}
}

// A table that the query reads may outgrow the limit on all servers at once.
func TestTheFirstRowDecidesAResultBeyondTheLimit(t *testing.T) {
	c, err := NewPostgreSQL(Settings{Query: "SELECT a FROM growing"})
	if err != nil {
		t.Fatal(err)
	}
	const oneColumn = "T\x00\x01a\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x19\xff\xff\xff\xff\xff\xff\x00\x00"
	for value, want := range map[string]check.Cause{"1": check.NoCause, "0": check.Verdict} {
		oneRow := messages("D\x00\x01\x00\x00\x00\x01" + value)
		rows := bytes.Repeat(oneRow, 2*maxReceived/len(oneRow))

		got := talkTo(t, c.talk, postgresqlLogin, messages("CSET\x00", oneColumn), rows)

		if got.Cause != want {
			t.Errorf("rows of %s: got %+v, want the cause %q", value, got, want)
		}
	}
}
