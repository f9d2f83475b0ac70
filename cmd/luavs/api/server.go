package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/internal/metrics"
)

// Each request has one row in [Routes], with the role that it needs. A field of the [Server] answers it.

// requestTimeout limits each request.
const requestTimeout = 30 * time.Second

// Server answers requests on a unix socket or the API address. Each field handles one kind of request; a nil field
// must not be requested.
type Server struct {
	// Status returns the status of all policies.
	Status func(context.Context) (status.Status, error)

	// Metrics returns all metrics.
	Metrics func(context.Context) ([]metrics.Family, error)

	// ServiceMetrics returns only the metrics of the virtual servers in a status.
	ServiceMetrics func(status.Stream) ([]metrics.Family, error)

	// Reload loads all policies again. Its error has the mistakes of those that are not active.
	Reload func(context.Context) error

	// ReloadNow is like Reload, but waits for no running work.
	ReloadNow func(context.Context) error

	// Postponed returns the policies whose reload waits for their running work. It may be nil.
	Postponed func(context.Context) ([]string, error)

	// Report passes a report to its checks, and returns their names.
	Report func(context.Context, request.Report) ([]string, error)

	// Command drains or resumes servers, or puts them in maintenance, and returns them.
	Command func(context.Context, request.Submission) ([]request.Result, error)

	// Unsaved returns a warning if a restart would undo the commands that were given so far. It may be nil.
	Unsaved func() string

	// Stream returns the status one service at a time. If it is set, Status is not needed.
	Stream func(context.Context) (status.Stream, error)

	// RunJob runs a job now, and waits for its result.
	RunJob func(context.Context, request.Job) (status.JobRun, error)

	// CancelWork ends a run of a job, or other work of a policy.
	CancelWork func(context.Context, request.Job) (model.Work, error)

	// Pause pauses or resumes jobs, remedies, windows or notifiers.
	Pause func(context.Context, request.Pause) (PauseReply, error)

	// PausesOf returns the pauses that a resume stands for, under its names. If it is nil, a command never ends a pause.
	// Otherwise Pause must be set too.
	PausesOf func(context.Context, request.Submission) ([]status.PauseStatus, error)

	// DismissWarnings ends the warnings about unfinished work and failed handlers.
	DismissWarnings func(ctx context.Context, policy string) ([]string, error)

	// NoteNotifierTest ends the problem of a notifier that has delivered a test.
	NoteNotifierTest func(ctx context.Context, id string) error

	// Eval runs code in a policy, and passes on what it prints. Complete returns the names that can finish such code.
	Eval     func(ctx context.Context, r request.Eval, print func(line string)) (request.EvalResult, error)
	Complete func(context.Context, request.Eval) ([]string, error)

	// Profiles serves the paths below /debug/pprof/. It may be nil.
	Profiles http.Handler

	History *history.Log
	Keys    *Keys // nil: there is no dashboard and no API
}

// reloadReply is the body of POST /v1/reload.
type reloadReply struct {
	Errors    []string `json:"errors"`
	Postponed []string `json:"postponed,omitempty"`
}

// Serve answers requests on l until ctx ends, and returns when all requests have ended.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	return ServeHTTP(ctx, l, s.handler(), "admin socket")
}

// handler answers all requests.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	for _, route := range Routes() {
		mux.Handle(route.pattern(), route.handler(s))
	}
	return refuseForeign(mux)
}

func (s *Server) reload(w http.ResponseWriter, r *http.Request) {
	reload := s.Reload
	if r.URL.Query().Get("now") == "true" {
		reload = s.ReloadNow
	}
	reply := reloadReply{Errors: []string{}}
	err := reload(r.Context())
	if s.Postponed != nil {
		var unknown error
		reply.Postponed, unknown = s.Postponed(r.Context())
		err = cmp.Or(err, unknown)
	}
	if err != nil {
		reply.Errors = append(reply.Errors, err.Error())
	}
	writeJSON(w, reply)
}

// postHandler returns a handler that decodes the body of a request and passes it to do. An error
// of do is a bad request, unless the engine has stopped or keep refuses it. The error for an invalid body has
// requestName as its prefix.
func postHandler[Request, Reply any](
	requestName string, do func(context.Context, Request) (Reply, error),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var asked Request
		body := json.NewDecoder(r.Body)
		body.DisallowUnknownFields()
		if err := body.Decode(&asked); err != nil {
			http.Error(w, requestName+": "+err.Error(), http.StatusBadRequest)
			return
		}
		reply, err := do(r.Context(), asked)
		switch {
		case errors.Is(err, request.ErrStopped), errors.Is(err, errUnsavedRevocation), errors.Is(err, errUnsavedKey):
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case errors.Is(err, model.ErrKeepForNow):
			w.Header().Set("Retry-After", "1")
			http.Error(w, err.Error(), http.StatusConflict)
		case errors.Is(err, model.ErrKeep):
			http.Error(w, err.Error(), http.StatusConflict)
		case errors.Is(err, override.ErrAnotherRoll):
			http.Error(w, err.Error(), http.StatusLocked)
		case errors.As(err, new(forbidden)):
			http.Error(w, err.Error(), http.StatusForbidden)
		case err != nil && r.Context().Err() != nil: // The daemon is stopping, unless the client is gone.
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadRequest)
		default:
			writeJSON(w, reply)
		}
	}
}

// writeJSON writes a reply. An error would mean that the client is gone, and is ignored.
func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	json.NewEncoder(w).Encode(v)
}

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
