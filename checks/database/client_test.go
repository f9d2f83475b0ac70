package database

import (
	"testing"
	"time"

	"luavs/checks/check"
)

func TestASimulatedReplyIsARoleOrAValue(t *testing.T) {
	const query = "SELECT healthy()"
	passed := check.Result{Outcome: check.Pass}
	tests := []struct {
		set  Settings
		text string
		want check.Result
	}{
		{Settings{}, "replica", passed},
		{Settings{}, "busy", passed},
		{Settings{Role: Primary}, "", passed},
		{Settings{Role: Primary}, "primary", passed},
		{Settings{Role: Primary}, "replica", check.Result{Outcome: check.Fail, Standby: true}},
		{Settings{Role: Primary}, "busy", check.Result{Outcome: check.Fail, Busy: true}},
		{Settings{Role: Primary, Query: query}, "busy", check.Result{Outcome: check.Fail, Busy: true}},
		{Settings{Role: Primary}, "leader", check.Result{Outcome: check.Fail}},
		{Settings{Query: query}, "", passed},
		{Settings{Query: query, Column: "ok"}, "1", passed},
		{Settings{Query: query}, "0", check.Result{Outcome: check.Fail}},
		{Settings{Query: query}, "disconnected", passed},
		{Settings{Role: Primary}, "45s", check.Result{Outcome: check.Fail, Standby: true}},
		{Settings{Role: Primary}, "45", check.Result{Outcome: check.Fail}},
		{Settings{Role: Primary, Query: query}, "45s", passed},
		{Settings{MaxLag: time.Minute}, "", passed},
		{Settings{MaxLag: time.Minute}, "primary", passed},
		{Settings{MaxLag: time.Minute}, "replica", passed},
		{Settings{MaxLag: time.Minute}, "60", passed},
		{Settings{MaxLag: time.Minute}, "1m", passed},
		{Settings{MaxLag: time.Minute}, "61", check.Result{Outcome: check.Fail}},
		{Settings{MaxLag: time.Minute}, "61s", check.Result{Outcome: check.Fail}},
		{Settings{MaxLag: time.Minute}, "late", check.Result{Outcome: check.Fail}},
		{Settings{MaxLag: time.Minute}, "busy", check.Result{Outcome: check.Fail, Busy: true}},
		{Settings{MaxLag: time.Minute}, "disconnected", check.Result{Outcome: check.Fail, Orphan: true}},
		{Settings{MaxLag: time.Minute, Role: Primary}, "1s", check.Result{Outcome: check.Fail, Standby: true}},
		{Settings{MaxLag: time.Minute, Role: Replica}, "primary", check.Result{Outcome: check.Fail, Standby: true}},
		{Settings{MaxLag: time.Minute, Query: query}, "61", passed},
		{Settings{MaxLag: time.Minute, Query: query}, "0", check.Result{Outcome: check.Fail}},
		{Settings{MaxLag: time.Minute, Query: query}, "61s", check.Result{Outcome: check.Fail}},
	}
	for _, tt := range tests {
		c := newClient("mysql", tt.set)

		r := c.Simulate(t.Context(), check.Target{}, check.Reply{Text: tt.text})

		if r.Outcome != tt.want.Outcome || r.Standby != tt.want.Standby || r.Busy != tt.want.Busy || r.Orphan != tt.want.Orphan {
			t.Errorf("%q for role %q and query %q: got %+v, want %+v", tt.text, tt.set.Role, tt.set.Query, r, tt.want)
		}
	}
}

func TestAColumnIsFoundByNameOrPosition(t *testing.T) {
	r := row{{column: "a", text: "first"}, {column: "b", text: "last"}}
	for column, want := range map[string]string{"A": "first", "1": "first", "2": "last", "0": "", "3": "", "c": ""} {
		if got, _ := r.find(column); got.text != want {
			t.Errorf("column %s: got %q, want %q", column, got.text, want)
		}
	}
}

func TestAPrimaryMustAnswerThatItIsNoReplica(t *testing.T) {
	for answer, want := range map[cell]bool{{text: "f"}: true, {text: "t"}: false, {null: true}: false} {
		role, err := askRole(postgresqlReplicaQuery, func(_ string, each func(row)) error {
			each(row{answer})
			return nil
		})
		if isPrimary := role == Primary; isPrimary != want {
			t.Errorf("%+v: got %q and %v, want a primary = %v", answer, role, err, want)
		}
	}
}

func TestWhichChecksRequireThePrimary(t *testing.T) {
	const query = "SELECT NOT pg_is_in_recovery()"
	tests := map[string]struct {
		set  Settings
		want bool
	}{
		"no role":                {Settings{}, false},
		"the role":               {Settings{Role: Primary}, true},
		"the usual query":        {Settings{Query: query}, true},
		"that query with expect": {Settings{Query: query, Expect: []string{"f"}}, false},
	}
	for name, tt := range tests {
		probe := &PostgreSQL{client: newClient("postgresql", tt.set)}
		if got := RequiresPrimary(probe); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
