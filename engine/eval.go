package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/journal"
	"luavs/engine/model"
)

// An EvalRequest has code for a running policy. Its JSON form is what the admin socket accepts.
type EvalRequest struct {
	Code   string `json:"code"`
	Policy string `json:"policy,omitempty"` // path or file name; empty if there is only one
	By     string `json:"-"`                // the operator
}

// An EvalResult is how that code has ended.
type EvalResult struct {
	Values []any  `json:"values,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Eval runs an operator's code in a policy until ctx ends; see [model.Console]. The error of the code is part of
// the result. The event history does not get the code, which may hold secrets.
func (e *Engine) Eval(ctx context.Context, r EvalRequest, print func(line string)) (EvalResult, error) {
	policy, console, err := e.findConsole(ctx, r.Policy)
	if err != nil {
		return EvalResult{}, err
	}
	e.Journal().Add(policy, journal.Subject{}, journal.Eval, "", r.By)
	values, err := console.Eval(ctx, r.Code, r.By, print)
	if err != nil {
		return EvalResult{Error: err.Error()}, nil
	}
	return EvalResult{Values: values}, nil
}

// Complete returns the names that can finish the code of a request; see [model.Console].
func (e *Engine) Complete(ctx context.Context, r EvalRequest) ([]string, error) {
	_, console, err := e.findConsole(ctx, r.Policy)
	if err != nil {
		return nil, err
	}
	return console.Complete(ctx, r.Code)
}

// findConsole returns the only policy that a path or file name selects.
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
