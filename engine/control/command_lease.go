package control

import (
	"context"
	"errors"
	"fmt"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/textfmt"
)

// This file passes the leases of rolls to the store of commands. A lease is for a service and changes no server, so
// it has no row in verbs and no entry in the event history.

func (c command) isLease() bool {
	do := override.LeaseVerb(c.Do)
	return do == override.DoAcquire || do == override.DoRelease
}

// lease carries out the command with which "luavs roll" changes its lease.
func (c command) lease(ctx context.Context, loops loopSet) error {
	if !c.owner().IsRunningRoll() || len(c.Owner) > model.MaxOwnerName {
		return errors.New("claim: want the owner of a running luavs roll")
	}
	services, err := collectWith(ctx, loops, everyServer, (*policyLoop).serviceTargets)
	if err != nil {
		return err
	}
	found := filter(c.visible(services), c.matchesService)
	if len(found) != 1 {
		return fmt.Errorf("claim: want one virtual server, but %q matches %d", textfmt.OneLine(c.Service), len(found))
	}
	t := found[0]
	return t.loop.doBeforeCycle(ctx, func() error {
		s := t.loop.services.declared[t.key.service]
		return s.commands.Lease(override.LeaseVerb(c.Do), c.owner(), t.loop.groupStatus())
	})
}
