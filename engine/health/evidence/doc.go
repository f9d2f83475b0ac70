// Package evidence decides whether a failed health check counts. Start with rules.go, which lists the rules in order.
//
//	result ─▶ runRules ─▶ state of the check ─▶ state of the server ─▶ serverRules ─▶ clients, or none
//
// There are two tables, because the question comes up at two times. The first weighs one [Run] of a check before it is
// counted. The second judges a server whose failures have been counted, and which may still be needed. Each of its
// stages has a type of its own, such as [Doubt].
//
// A rule reads nothing but the facts that it is given. The callers gather those, keep all state, and do the scheduling.
//
// To add a rule, add a row to rules.go, any function that it needs to run_rules.go, and a case to rules_test.go.
package evidence
