package database

import (
	"errors"
	"regexp"
	"strings"

	"luavs/checks/check"
)

// Queries that ask for nothing but the role of a server, in lower case and without spaces.
var (
	primaryQuery = regexp.MustCompile(`^select(notpg_is_in_recovery\(\)|pg_is_in_recovery\(\)(=|is)false);?$`)
	sharedQuery  = regexp.MustCompile(`^select(pg_is_in_recovery\(\)|(not)?@@(global\.)?(super_)?read_only(=[01])?);?$`)
)

// AsksForPrimary reports whether a query is true only on the one primary of a cluster.
func AsksForPrimary(query string) bool { return primaryQuery.MatchString(squeeze(query)) }

// asksForRole reports whether a query is false only because of the role of a server.
func asksForRole(query string) bool {
	return AsksForPrimary(query) || sharedQuery.MatchString(squeeze(query))
}

func squeeze(query string) string { return strings.ToLower(strings.Join(strings.Fields(query), "")) }

// otherRole is the fault of a healthy server that does not have the role that the query asks for.
type otherRole struct{ error }

func (e otherRole) Unwrap() error { return e.error }

// resultOf returns the result of a run that err ended; nil is a pass.
func resultOf(r *check.Run, err error) check.Result {
	result := r.Result(err)
	_, isOtherRole := errors.AsType[otherRole](err)
	result.Standby = isOtherRole && result.Cause == check.Verdict
	return result
}
