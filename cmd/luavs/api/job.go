package api

import (
	"context"
	"net/http"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// These requests run, cancel and pause the work of policies, and dismiss its warnings. Only the admin socket accepts them.

// runJob answers POST /v1/jobs/run. Only the job's own timeout limits the wait for its result.
func (s *Server) runJob(w http.ResponseWriter, r *http.Request) {
	postHandler("job", func(ctx context.Context, request request.Job) (status.JobRun, error) {
		request.By = peerName(ctx)
		suspendDeadlines(w)
		defer limitWrite(w)
		return s.RunJob(ctx, request)
	})(w, r)
}

// suspendDeadlines lets a request that has been read take as long as its client waits.
func suspendDeadlines(w http.ResponseWriter) {
	connection := http.NewResponseController(w)
	connection.SetReadDeadline(time.Time{})
	connection.SetWriteDeadline(time.Time{})
}

// limitWrite gives the client the usual time to read what is written next.
func limitWrite(w http.ResponseWriter) {
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(requestTimeout))
}

func (s *Server) cancelWork(ctx context.Context, request request.Job) (model.Work, error) {
	request.By = peerName(ctx)
	return s.CancelWork(ctx, request)
}

// CancelWork makes the daemon end a run of a job or other work, and returns that as it was.
func (c *Client) CancelWork(ctx context.Context, r request.Job) (w model.Work, err error) {
	err = c.exchange(ctx, http.MethodPost, "/v1/jobs/cancel", r, &w)
	return w, err
}

// dismissal is the body of POST /v1/jobs/dismiss.
type dismissal struct {
	Policy string `json:"policy,omitempty"`
}

func (s *Server) dismissWarnings(ctx context.Context, request dismissal) ([]string, error) {
	return s.DismissWarnings(ctx, request.Policy)
}

// DismissWarnings makes the daemon call [control.Engine.DismissWarnings].
func (c *Client) DismissWarnings(ctx context.Context, policy string) (dismissed []string, err error) {
	err = c.exchange(ctx, http.MethodPost, "/v1/jobs/dismiss", dismissal{Policy: policy}, &dismissed)
	return dismissed, err
}

// withoutTimeout returns a client that waits until its context ends.
func (c *Client) withoutTimeout() *Client { return &Client{path: c.path, remote: c.remote} }

// RunJob makes the daemon run a job now, and waits for the result until ctx ends.
func (c *Client) RunJob(ctx context.Context, r request.Job) (run status.JobRun, err error) {
	err = c.withoutTimeout().exchange(ctx, http.MethodPost, "/v1/jobs/run", r, &run)
	return run, err
}

const pausePath = "/v1/jobs/pause"

// PauseReply is the body of POST /v1/jobs/pause.
type PauseReply struct {
	// Pauses are those that were set or ended.
	Pauses []status.PauseStatus `json:"pauses"`

	// Warning has a line for each reason why the command may not hold after a restart or a failover.
	Warning string `json:"warning,omitempty"`
}

func (s *Server) pause(ctx context.Context, request request.Pause) (PauseReply, error) {
	request.By = peerName(ctx)
	return s.Pause(ctx, request)
}

// Pause makes the daemon pause or resume jobs, remedies, windows or notifiers.
func (c *Client) Pause(ctx context.Context, r request.Pause) (reply PauseReply, err error) {
	err = c.exchange(ctx, http.MethodPost, pausePath, r, &reply)
	return reply, err
}
