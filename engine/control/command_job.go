package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/jobs"
	"luavs/engine/status"
)

// RunJob runs a job now, and waits for the result. If ctx ends first, the run continues.
func (e *Engine) RunJob(ctx context.Context, r request.Job) (status.JobRun, error) {
	var result <-chan status.JobRun
	err := e.do(ctx, func(loops loopSet) error {
		l, err := loopWithJob(ctx, loops, r)
		if err != nil {
			return err
		}
		return l.doBeforeCycle(ctx, func() (err error) {
			result, err = l.jobs.RunNow(r.Name, r.By)
			return err
		})
	})
	if errors.Is(err, jobs.ErrNotFound) {
		return status.JobRun{}, jobNotFound(r)
	}
	if err != nil {
		return status.JobRun{}, err
	}
	select {
	case run := <-result:
		return run, nil
	case <-ctx.Done():
		return status.JobRun{}, fmt.Errorf("stopped waiting for job %s: %w", r.Name, context.Cause(ctx))
	}
}

// loopWithJob returns the loop whose policy has the job. It is an error if none has, or several.
func loopWithJob(ctx context.Context, loops loopSet, r request.Job) (*policyLoop, error) {
	var policies []string
	for name, l := range loops {
		err := l.read(ctx, func() {
			if request.SelectsPolicy(r.Policy, name) && l.jobs.Has(r.Name) {
				policies = append(policies, name)
			}
		})
		if err != nil {
			return nil, err
		}
	}
	switch len(policies) {
	case 0:
		return nil, jobs.ErrNotFound
	case 1:
		return loops[policies[0]], nil
	}
	slices.Sort(policies)
	return nil, fmt.Errorf("several policies have a job %q; choose one with --policy: %s",
		r.Name, strings.Join(policies, ", "))
}

func jobNotFound(r request.Job) error {
	if r.Policy != "" {
		return fmt.Errorf("there is no job %q in %s; luavs jobs lists them", r.Name, r.Policy)
	}
	return fmt.Errorf("there is no job %q; luavs jobs lists them", r.Name)
}
