package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"luavs/internal/textfmt"
)

// A Run collects what one run has done so far. It lives for one call of Check and is used by that goroutine only.
type Run struct {
	Context context.Context

	// Steps describes what is done; see [Run.AddStep].
	Steps []string

	// Contact is how far the run has got with the server.
	Contact Contact

	// degraded is the reason why a pass is only [Degraded], or nil.
	degraded *fault

	// Expires is when the server's certificate expires.
	Expires time.Time

	// WrongResponse describes a response that is not the expected one, while the run waits for more. If the run then
	// times out, it is the reason.
	WrongResponse string

	// Response becomes the [Result.Response] if the run passes.
	Response *Response
}

// Start returns a run that has done nothing yet. It ends with ctx.
func Start(ctx context.Context) *Run { return &Run{Context: ctx} }

// AddStep adds a step that is done. The reason of a failure lists the steps; the last one is the reason of a pass.
func (r *Run) AddStep(step string, args ...any) {
	r.Steps = append(r.Steps, fmt.Sprintf(step, args...))
}

// Degrade makes a pass of this run Degraded. The first reason counts.
func (r *Run) Degrade(cause Cause, format string, args ...any) {
	if r.degraded == nil {
		r.degraded = &fault{cause: cause, reason: fmt.Sprintf(format, args...)}
	}
}

// Result returns the result of a run that err ended; nil is a pass.
func (r *Run) Result(err error) Result {
	if err != nil {
		return r.Failed(err)
	}
	return r.Passed()
}

// Passed returns the result of a run without an error. The run must have at least one step.
func (r *Run) Passed() Result {
	if r.degraded != nil {
		reason := textfmt.OneLine(r.degraded.reason)
		return Result{Outcome: Degraded, Cause: r.degraded.cause, Reason: reason, Expires: r.Expires, Response: r.Response}
	}
	lastStep := r.Steps[len(r.Steps)-1]
	return Result{Outcome: Pass, Reason: lastStep, Expires: r.Expires, Response: r.Response}
}

// Failed returns the result of a run that err ended.
func (r *Run) Failed(err error) Result {
	result := r.resultOf(err)
	result.Expires = r.Expires
	if result.Outcome == Fail {
		result.Contact = max(result.Contact, r.Contact)
	}
	return result
}

// resultOf ignores err once the context has ended, because the error is then only a consequence of that.
func (r *Run) resultOf(err error) Result {
	_, hasDeadline := r.Context.Deadline()
	if hasDeadline && errors.Is(err, os.ErrDeadlineExceeded) {
		// The dialer's own timer may fire a moment before the context's.
		<-r.Context.Done()
	}
	if r.Context.Err() != nil {
		return r.Stopped()
	}
	return ErrorResult(err, r.Steps)
}

// Stopped returns the result of a run whose context has ended: a fail if its time is over, Unknown if LuaVS canceled
// it.
func (r *Run) Stopped() Result {
	cause := context.Cause(r.Context)
	if !errors.Is(r.Context.Err(), context.DeadlineExceeded) {
		return FailResult(Local, "canceled: %v", cause)
	}
	if r.WrongResponse != "" {
		return WrongResponseResult(r.WrongResponse)
	}
	if cause == context.DeadlineExceeded {
		return TimeoutResult(timeoutReason, r.Steps)
	}
	return TimeoutResult(cause.Error(), r.Steps)
}
