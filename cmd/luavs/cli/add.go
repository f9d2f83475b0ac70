package cli

import (
	"strconv"

	"luavs/engine/control/request"
)

// luavs add gives a virtual server another real server at run time, and luavs remove takes only such a server away.

func addCommand() command {
	o := newCommandOptions(request.DoAdd)
	o.command.Weight = new(1)
	setWeight := func(text string) error {
		weight, err := strconv.ParseInt(text, 10, 0) // A leading zero does not mean octal.
		if err != nil {
			weight, err = strconv.ParseInt(text, 0, 0) // Released versions accept forms such as 0x10.
		}
		*o.command.Weight = int(weight)
		return err
	}
	return command{
		name:     "add",
		operands: operands{syntax: "ADDR", min: 1, max: 1, noun: "server"},
		summary:  "Add a server to a virtual server; it inherits the health checks",
		example:  "luavs add 192.168.0.4:80 --service web --name web4",
		flags: o.flags(
			funcFlag("weight", "`WEIGHT` of the server (default: 1)", setWeight),
			optionalStringFlag("name", &o.command.Name, "`NAME` of the server"),
		),
		run: func(args []string, env Env) error {
			_, err := o.send(args[0], env, describeState)
			return err
		},
	}
}

func removeCommand() command {
	o := newCommandOptions(request.DoRemove)
	return command{
		name:     "remove",
		operands: oneServer,
		summary:  "Remove a server that was added at run time",
		example:  "luavs remove web4",
		flags:    o.flags(o.allFlag()),
		run: func(args []string, env Env) error {
			_, err := o.send(args[0], env, func(s request.Result) string {
				return resultLabel(s) + ": removed" + cutOffText(s)
			})
			return err
		},
	}
}
