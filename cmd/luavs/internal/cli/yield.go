package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/internal/poll"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine"
	"luavs/engine/outlook"
	"luavs/engine/vrrp"
)

const (
	defaultYieldTimeout = 5 * time.Second
	yieldPollEvery      = 100 * time.Millisecond
)

type yieldOptions struct {
	socket  string
	why     string
	timeout time.Duration
}

func yieldCommand() command {
	o := &yieldOptions{timeout: defaultYieldTimeout}
	return command{
		name:     "yield",
		operands: operands{syntax: "NAME", min: 1, max: 1, noun: "vrrp or announce"},
		summary:  "Fail the VIPs of a vrrp or an announce over to another director",
		example:  `luavs yield public --why "kernel upgrade"`,
		flags: []cli.Flag{
			listenFlag(&o.socket),
			whyFlag(&o.why),
			durationFlag("timeout", &o.timeout, anyDuration, "`DURATION` to wait for another director to take over"),
		},
		run: o.run,
	}
}

func (o *yieldOptions) run(args []string, env Env) error {
	ctx := context.Background()
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	deadline := time.Now().Add(o.timeout)
	if _, err := client.Order(ctx, engine.Order{Do: engine.DoYield, Server: args[0], Why: o.why}); err != nil {
		return err
	}
	return poll.Until(ctx, yieldPollEvery, func() (bool, error) {
		v, err := client.View(ctx, outlook.Query{Limit: 1})
		if err != nil {
			return false, err
		}
		vip, _ := vrrp.Find(v.VIPs, args[0])
		if vip.State == vrrp.Backup && !vip.Uncertain {
			fmt.Fprintln(env.Out, terminal.Line(outlook.VIPText(vip, v.Now)))
			return true, nil
		}
		if time.Now().After(deadline) {
			return false, fmt.Errorf("yield: no director has taken over %v within %v; this one serves until one is fit, or until luavs resume %s", vip, o.timeout, vip.Name)
		}
		return false, nil
	})
}
