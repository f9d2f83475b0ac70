package rolling

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"luavs/engine/internal/commands"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A claimRefuser is an engine that responds to each claim with the same error.
type claimRefuser struct {
	model.Controller
	err error
}

func (c claimRefuser) Claim(context.Context, ipvs.ServiceKey, commands.ClaimVerb, model.Owner) error {
	return c.err
}

func TestOnlyAnotherRollKeepsAJobFromBeginning(t *testing.T) {
	for response, want := range map[error]error{
		nil:                     nil,
		errors.ErrUnsupported:   nil,
		commands.ErrAnotherRoll: commands.ErrAnotherRoll,
	} {
		var engine model.Controller = claimRefuser{err: response}
		r := Roll{Owner: job, Batch: 1, Policy: &model.Handle{}}
		r.Policy.To.Store(&engine)
		site := services("up up")
		site[0].View = &model.ServiceView{}
		r.Observe(t.Context(), site)

		err := r.Claim(t.Context())

		expect(t, fmt.Sprint("error after the response ", response), err, want)
	}
}
