package cli

import (
	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/await"
	"luavs/engine/control/request"
	"luavs/engine/model"
)

func drainCommand() command {
	o := newMarkOptions(request.DoDrain)
	return command{
		name:     "drain",
		operands: someServers,
		summary:  "Stop new connections to a server, and remove it when the open ones have closed",
		example:  "luavs drain web1 --deadline 5m --wait",
		flags:    o.drainFlags(),
		run:      o.drain,
	}
}

func (o *markOptions) drainFlags() []cli.Flag {
	return o.flags(
		o.allFlag(),
		tagFlag(&o.tags),
		o.ownerFlag("label the drain or maintenance with this `NAME`, so that luavs resume --owner ends only this one"),
		keepFlag(&o.command.Keep, "refuse if fewer than this `AMOUNT` of healthy servers would stay in rotation, such as 2 or 50% (default: the keep setting in the policy)"),
		o.forFlag("resume automatically after this `DURATION`, such as 2h"),
		o.deadlineFlag(),
		sessionsFlag(&o.command.Sessions),
		boolFlag("wait", &o.wait, "wait until the server is removed from the IPVS table"),
		o.waitClusterFlag(),
		o.timeoutFlag(),
	)
}

func (o *markOptions) waitClusterFlag() cli.Flag {
	return boolFlag("wait-cluster", &o.waitCluster, "like --wait, but fail if the state of a director is unknown")
}

func (o *markOptions) deadlineFlag() cli.Flag {
	return stringFlag("deadline", &o.command.Deadline, "cut off the remaining connections after this `DURATION`, such as 5m")
}

func sessionsFlag(sessions *bool) cli.Flag {
	return boolFlag("sessions", sessions, "also wait for sticky clients, until their persistence expires or the deadline passes")
}

// keepFlag accepts the values of [request.Command.Keep].
func keepFlag(keep *string, usage string) cli.Flag {
	return funcFlag("keep", usage, func(text string) error {
		*keep = text
		_, err := model.ParseReserve(text)
		return err
	})
}

func (o *markOptions) drain(args []string, env Env) error {
	reply, err := o.sendFor(args, env)
	if err != nil {
		return err
	}
	if o.waitCluster {
		return o.waitForAll(reply.Servers, env, await.RemovedEverywhere, "was removed on all directors from")
	}
	return o.waitForAll(reply.Servers, env, await.Removed, "was removed from")
}
