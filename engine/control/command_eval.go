package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
)

// Eval runs an operator's code in a policy until ctx ends, and passes each line that the code prints to printLine; see
// [model.Console]. An error that the code raises is returned in the result, not as an error. The event history records
// the call without the code, which may hold secrets.
func (e *Engine) Eval(ctx context.Context, r request.Eval, printLine func(line string)) (request.EvalResult, error) {
	policy, console, err := e.findConsole(ctx, r.Policy)
	if err != nil {
		return request.EvalResult{}, err
	}
	e.History().Add(policy, history.Subject{}, history.Eval, "", r.By)
	values, err := console.Eval(ctx, r.Code, r.By, printLine)
	if err != nil {
		return request.EvalResult{Error: err.Error()}, nil
	}
	return request.EvalResult{Values: values}, nil
}

// Complete returns the names that could complete the code of a request, for tab completion; see [model.Console].
func (e *Engine) Complete(ctx context.Context, r request.Eval) ([]string, error) {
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
