package cli

import "luavs/engine/control/request"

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
