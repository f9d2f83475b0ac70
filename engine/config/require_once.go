package config

import (
	"errors"
	"fmt"
	"slices"

	"luavs/engine/ha/vrrp"
)

// ErrLacksOnce is wrapped by the error for a cron job that does not say which of several directors run it. There is no
// default, because either would be wrong in silence: a backup would run twice, or weights would be set on one director.
var ErrLacksOnce = errors.New("cron needs the option once, because vrrp or share makes this director one of several; " +
	"write once = true to run the job only on the director in charge, as for a backup, " +
	"or once = false to run it on each, as for a job that changes the director itself")

// RequireOnce returns an error for each job that lacks the option once, if any of the policies has other directors.
func RequireOnce(configs ...Config) error {
	if !slices.ContainsFunc(configs, Config.HasOtherDirectors) {
		return nil
	}
	var errs []error
	for _, c := range configs {
		errs = append(errs, c.JobsWithoutOnce())
	}
	return errors.Join(errs...)
}

// HasOtherDirectors reports whether the policy makes this director one of several. An announce does not.
func (c Config) HasOtherDirectors() bool {
	isElected := func(vip vrrp.Spec) bool { return vip.ID != 0 }
	return c.Share != nil || c.IsSharedByFlag || slices.ContainsFunc(c.VIPs, isElected)
}

// JobsWithoutOnce returns the errors that the jobs of the policy have among several directors.
func (c Config) JobsWithoutOnce() error {
	var positions []string
	for _, j := range c.Jobs {
		if j.Tracking != nil && j.Tracking.LacksOnceAt != "" {
			positions = append(positions, j.Tracking.LacksOnceAt)
		}
	}

	var errs []error
	for _, at := range slices.Compact(positions) { // A loop declares many jobs in one line.
		errs = append(errs, fmt.Errorf("%s: %w", at, ErrLacksOnce))
	}
	return errors.Join(errs...)
}
