package cli

import "luavs/engine/control/request"

func forceCommand() command {
	o := newMarkOptions(request.DoForce)
	return command{
		name:     "force",
		operands: someServers,
		summary:  "Count a server as up for a while, whatever its health checks say",
		example:  `luavs force web1 --for 1h --why "only its health page is broken"`,
		flags: o.flags(
			tagFlag(&o.tags),
			o.forFlag("follow the health checks again after this `DURATION`, at most 24h (required)"),
		),
		run: o.force,
	}
}

func (o *markOptions) force(args []string, env Env) error {
	if o.lasts == 0 {
		return usagef("force: --for is required, as in luavs force web1 --for 1h")
	}
	_, err := o.sendFor(args, env)
	return err
}
