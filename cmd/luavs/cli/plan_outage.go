package cli

import (
	"cmp"
	"strings"
	"time"

	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/simulate"
	"luavs/ipvs"
)

// defaultOutage is how much time luavs plan --down simulates.
const defaultOutage = 5 * time.Minute

func (o *planOptions) addDown(servers string) error {
	o.outage.Down = append(o.outage.Down, strings.Split(servers, ",")...)
	return nil
}

// setOutageTime accepts a date with a time, or a time of day, which means its next occurrence.
func (o *planOptions) setOutageTime(text string) error {
	now := time.Now()
	at, err := simulate.ParseTime(now.Format(time.DateOnly+" ")+text, time.Local)
	if err != nil {
		at, err = simulate.ParseTime(text, time.Local)
	} else if at.Before(now) {
		at = at.AddDate(0, 0, 1)
	}
	o.outage.At = at
	return err
}

// simulateOutage prints what policies would do in an outage.
func (o *planOptions) simulateOutage(paths []string, env Env) error {
	outage := o.outage
	outage.Allow = permissions(o.allowed, o.socket)
	outage.At = cmp.Or(outage.At, time.Now().Round(0))
	outage.For = cmp.Or(outage.For, defaultOutage)
	policies, err := loadInactive(paths, daemon.Memory.PolicyOptions(ipvs.NewMemory(), outage.Allow), env)
	closePolicies(policies)
	if err != nil {
		return err
	}
	for _, p := range policies {
		outage.Policies = append(outage.Policies, p.Config().Name)
	}
	return outage.Play(env.Out)
}
