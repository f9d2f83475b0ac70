package model

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// A WorkKind says what has started some [Work].
type WorkKind string

// The kinds.
const (
	WorkJob     WorkKind = "job" // a run of a job with [Tracking]
	WorkHandler WorkKind = "handler"
	WorkRemedy  WorkKind = "remedy"
	WorkTask    WorkKind = "task"
	WorkAfter   WorkKind = "after"
	WorkEval    WorkKind = "eval"
)

// Work is a function of a policy that is running, or that is due to run once. It would be lost if the policy were
// replaced. Fields are added to its JSON form, never renamed.
type Work struct {
	Policy string    `json:"policy"`
	Name   string    `json:"name"` // of its job, or else such as "web.lua:7#12"; unique in its policy
	Kind   WorkKind  `json:"kind"`
	About  string    `json:"about,omitempty"` // such as the event of a handler
	Since  time.Time `json:"since"`

	Pending bool      `json:"pending,omitempty"` // it has not started
	Due     time.Time `json:"due,omitzero"`      // when it will, if that is known

	WaitsAt      string    `json:"waits_at,omitempty"` // such as "web.lua:9"; empty while it does not wait
	WaitingSince time.Time `json:"waiting_since,omitzero"`

	// Cancelling it ends neither of these.
	Program  string   `json:"program,omitempty"`   // of exec.start, while it waits for that
	KeepsOut []string `json:"keeps_out,omitempty"` // servers that it has drained or put in maintenance without a duration

	DelaysReloadUntil time.Time `json:"delays_reload_until,omitzero"` // at the latest; zero: no reload has waited for it
}

// Title returns the kind and the name, such as "job nightly".
func (w Work) Title() string { return string(w.Kind) + " " + w.Name }

// Progress says how far the work has come, such as "waiting at web.lua:9 for 3s".
func (w Work) Progress(now time.Time) string {
	switch {
	case !w.Due.IsZero():
		return fmt.Sprint("due in ", max(0, w.Due.Sub(now)).Round(time.Second))
	case w.Pending:
		return "queued"
	case w.Program != "":
		return fmt.Sprintf("waiting at %s for the program %s, which continues until it exits", w.WaitsAt, w.Program)
	case w.WaitsAt != "":
		return fmt.Sprintf("waiting at %s for %v", w.WaitsAt, now.Sub(w.WaitingSince).Round(time.Second))
	}
	return "running"
}

// A WorkList has the work of one version of a policy. Any goroutine may use it.
type WorkList interface {
	// List returns what is running, and then what is pending, each oldest first. It does not block. Once the policy
	// is closed, it returns what that has cancelled.
	List() []Work

	// Cancel ends the work with a name, for an operator. It may wait for the policy's code, so a loop must not call it.
	Cancel(name, by string) error
}

// ErrWorkEnded is the error of [WorkList.Cancel] for work that is not listed.
var ErrWorkEnded = errors.New("it has ended")

// A Console runs an operator's code in a policy. Its methods wait for the policy's code, so a loop must not call them.
type Console interface {
	// Eval runs an expression or statements until ctx ends. It returns values that have a JSON form. Print gets what
	// the code prints, in the caller's goroutine.
	Eval(ctx context.Context, code, by string, print func(line string)) ([]any, error)

	// Complete returns the names that can finish a path such as "services.we", sorted and without that path.
	Complete(ctx context.Context, path string) ([]string, error)
}
