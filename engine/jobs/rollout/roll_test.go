package rollout

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/ipvs"
)

// A leaseRefuser is an engine that responds to each request for a lease with the same error.
type leaseRefuser struct {
	model.Controller
	jobController
	err error
}

func (c leaseRefuser) Lease(context.Context, ipvs.ServiceKey, override.LeaseVerb, model.Owner) error {
	return c.err
}

func TestOnlyAnotherRollKeepsAJobFromBeginning(t *testing.T) {
	for response, want := range map[error]error{
		nil:                     nil,
		errors.ErrUnsupported:   nil,
		override.ErrAnotherRoll: override.ErrAnotherRoll,
	} {
		var engine model.Controller = leaseRefuser{err: response}
		r := Roll{Owner: job, Batch: 1, Policy: &model.Handle{}}
		r.Policy.To.Store(&engine)
		snapshot := services("up up")
		snapshot[0].View = &model.ServiceView{}
		r.Observe(t.Context(), snapshot)

		err := r.Claim(t.Context())

		expect(t, fmt.Sprint("error after the response ", response), err, want)
	}
}
