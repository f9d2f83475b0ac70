package api

import (
	"cmp"
	"net/http"
)

// A Role says which requests a key may send.
type Role string

// The roles. Each includes the ones before it.
const (
	RoleRead    Role = "read"    // reads the status, the event history and the metrics
	RoleReport  Role = "report"  // also reports the health of servers
	RoleOperate Role = "operate" // also changes servers

	// SocketOnly is the role of no key: only the admin socket accepts a route that needs it.
	SocketOnly Role = "socket"
)

const commandPath = "/v1/order"

// A Route is a kind of request.
type Route struct {
	Method, Path string
	Needs        Role // the lowest role that may send it

	handler func(*Server) http.Handler
}

// Routes returns all routes of a [Server].
func Routes() []Route {
	return []Route{
		{http.MethodGet, "/v1/status", RoleRead, func(s *Server) http.Handler { return http.HandlerFunc(s.status) }},
		{http.MethodGet, "/v1/outlook", RoleRead, func(s *Server) http.Handler { return http.HandlerFunc(s.view) }},
		{http.MethodGet, "/v1/journal", RoleRead, func(s *Server) http.Handler { return http.HandlerFunc(s.journal) }},
		{http.MethodGet, "/metrics", RoleRead, func(s *Server) http.Handler { return s.metrics() }},
		{http.MethodPost, "/v1/report", RoleReport, func(s *Server) http.Handler { return inTime(postHandler("report", s.report)) }},
		{http.MethodPost, commandPath, RoleOperate, func(s *Server) http.Handler { return inTime(postHandler("order", s.command)) }},
		{http.MethodPost, "/v1/reload", SocketOnly, func(s *Server) http.Handler { return inTime(s.reload) }},
		{http.MethodPost, "/v1/jobs/run", SocketOnly, func(s *Server) http.Handler { return http.HandlerFunc(s.runJob) }},
		{http.MethodPost, "/v1/jobs/cancel", SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("job", s.cancelWork)) }},
		{http.MethodPost, "/v1/jobs/dismiss", SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("dismiss", s.dismissWarnings)) }},
		{http.MethodPost, pausePath, SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("pause", s.pause)) }},
		{http.MethodPost, testedPath, SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("notifier", s.notifierTested)) }},
		{http.MethodPost, "/v1/eval", SocketOnly, func(s *Server) http.Handler { return http.HandlerFunc(s.eval) }},
		{http.MethodPost, "/v1/eval/complete", SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("eval", s.complete)) }},
		{http.MethodPost, "/v1/keys", SocketOnly, func(s *Server) http.Handler { return inTime(postHandler("keys", s.Keys.Change)) }},
		{http.MethodGet, "/debug/pprof/", SocketOnly, func(s *Server) http.Handler { return cmp.Or(s.Profiles, http.NotFoundHandler()) }},
	}
}

// pattern returns the route as a pattern of [http.ServeMux].
func (r Route) pattern() string { return r.Method + " " + r.Path }

// inTime responds with status 503 if h does not finish in time.
func inTime(h http.HandlerFunc) http.Handler {
	return http.TimeoutHandler(h, requestTimeout, `{"error": "no answer in time"}`)
}
