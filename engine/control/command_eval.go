package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// An EvalRequest holds code to run in an active policy. Its JSON form is what the admin socket accepts.
type EvalRequest struct {
	Code string `json:"code"`
	// Policy is the path or file name of the policy. It may be empty if there is only one.
	Policy string `json:"policy,omitempty"`
	// By names the operator in the event history.
	By string `json:"-"`
}

// An EvalResult holds the values that the code of an [EvalRequest] has returned, or the error that it has raised.
type EvalResult struct {
	Values []any  `json:"values,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Eval runs an operator's code in a policy until ctx ends, and passes each line that the code prints to printLine; see
// [model.Console]. An error that the code raises is returned in the result, not as an error. The event history records
// the call without the code, which may hold secrets.
func (e *Engine) Eval(ctx context.Context, r EvalRequest, printLine func(line string)) (EvalResult, error) {
	policy, console, err := e.findConsole(ctx, r.Policy)
	if err != nil {
		return EvalResult{}, err
	}
	e.History().Add(policy, history.Subject{}, history.Eval, "", r.By)
	values, err := console.Eval(ctx, r.Code, r.By, printLine)
	if err != nil {
		return EvalResult{Error: err.Error()}, nil
	}
	return EvalResult{Values: values}, nil
}

// Complete returns the names that could complete the code of a request, for tab completion; see [model.Console].
func (e *Engine) Complete(ctx context.Context, r EvalRequest) ([]string, error) {
	_, console, err := e.findConsole(ctx, r.Policy)
	if err != nil {
		return nil, err
	}
	return console.Complete(ctx, r.Code)
}

// findConsole returns the path and the console of the policy that a path or file name selects. It is an error if that
// selects no policy or several.
func (e *Engine) findConsole(ctx context.Context, policy string) (path string, console model.Console, err error) {
	configs, err := e.selectConfigs(ctx, policy)
	if err != nil {
		return "", nil, err
	}
	maps.DeleteFunc(configs, func(_ string, c activeConfig) bool { return c.console == nil })
	paths := slices.Sorted(maps.Keys(configs))
	switch len(paths) {
	case 0:
		return "", nil, errors.New("no policy is active yet")
	case 1:
		return paths[0], configs[paths[0]].console, nil
	}
	return "", nil, fmt.Errorf("there are several policies; choose one with --policy: %s", strings.Join(paths, ", "))
}
