package cli

import (
	"github.com/urfave/cli/v3"

	"luavs/engine"
)

func addCommand() command {
	o := newOrder(engine.DoAdd)
	o.order.Weight = new(int)
	return command{
		name:     "add",
		operands: operands{syntax: "ADDR", min: 1, max: 1, noun: "server"},
		summary:  "Add a server to a virtual server; it inherits the health checks",
		example:  "luavs add 192.168.0.4:80 --service web --name web4",
		flags: o.flags(
			&cli.IntFlag{Name: "weight", Value: 1, Destination: o.order.Weight, Usage: "`WEIGHT` of the server"},
			stringFlag("name", &o.order.Name, "`NAME` of the server"),
		),
		run: func(args []string, env Env) error {
			_, err := o.send(args[0], env, describeState)
			return err
		},
	}
}
