package database

import (
	"bytes"
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
)

// talkUntilSilence runs a check for at most a second. The server greets, gives each request the next of the responses,
// and then falls silent.
func talkUntilSilence(t *testing.T, talk func(*check.Run, *serverConn) error, greeting []byte, responses ...[]byte) (result check.Result, requests []string) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		ours, its := net.Pipe()
		go func() {
			if greeting != nil {
				its.Write(greeting)
			}
			request := make([]byte, 1<<10)
			for i := 0; ; i++ {
				n, err := its.Read(request)
				if err != nil {
					return
				}
				if i < len(responses) {
					requests = append(requests, string(request[:n]))
					its.Write(responses[i])
				}
			}
		}()
		r := check.Start(ctx)
		defer connect.Attach(r, ours)()
		result = resultOf(r, talk(r, &serverConn{Conn: ours, left: maxReceived}))
		ours.Close()
	})
	return result, requests
}

var (
	mysqlFalse      = bytes.Replace(mysqlRow, []byte("\x04\x011"), []byte("\x04\x010"), 1)
	postgresqlFalse = bytes.Replace(postgresqlRow, []byte("\x011"), []byte("\x010"), 1)
)

func TestALateStartTimeChangesNoVerdict(t *testing.T) {
	my, err := NewMySQL(Settings{User: "health", Role: Primary})
	if err != nil {
		t.Fatal(err)
	}
	pg, err := NewPostgreSQL(Settings{Role: Primary})
	if err != nil {
		t.Fatal(err)
	}
	primary := check.PassResult("role primary")
	standby := check.FailResult(check.Verdict, "role replica, want primary")
	standby.Standby = true
	for name, tt := range map[string]struct {
		talk                       func(*check.Run, *serverConn) error
		greeting, login, isReplica []byte
		want                       check.Result
	}{
		"a MySQL primary":      {my.talk, mysqlGreeting, mysqlLogin, mysqlFalse, primary},
		"a MySQL replica":      {my.talk, mysqlGreeting, mysqlLogin, mysqlRow, standby},
		"a PostgreSQL primary": {pg.talk, nil, postgresqlLogin, postgresqlFalse, primary},
		"a PostgreSQL replica": {pg.talk, nil, postgresqlLogin, postgresqlRow, standby},
	} {
		got, _ := talkUntilSilence(t, tt.talk, tt.greeting, tt.login, tt.isReplica)
		if got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestAllQueriesOfMySQLAreLimitedInOneRoundTrip(t *testing.T) {
	c, err := NewMySQL(Settings{User: "health", Role: Primary, Query: "SELECT 1"})
	if err != nil {
		t.Fatal(err)
	}
	for setting, greeting := range map[string][]byte{
		"max_statement_time = 2.000": mysqlGreeting,
		"max_execution_time = 2000":  bytes.Replace(mysqlGreeting, []byte("5.5.5-10.11.6-MariaDB"), []byte("8.0.36-0ubuntu0.22.04"), 1),
	} {
		got, requests := talkUntilSilence(t, c.talk, greeting, mysqlLogin, mysqlFalse, mysqlSet, mysqlRow, mysqlRow)

		want := []string{"health", "= 2.000 FOR */ SHOW", setting, "SELECT 1", "= 2.000 FOR */ SELECT /*+ MAX_EXECUTION_TIME(2000) */"}
		if got.Outcome != check.Pass || len(requests) != len(want) {
			t.Fatalf("got %+v after %q", got, requests)
		}
		for i, request := range requests {
			if !strings.Contains(request, want[i]) {
				t.Errorf("request %d is %q, want it to contain %q", i, request, want[i])
			}
		}
	}
}
