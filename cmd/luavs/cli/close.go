package cli

import (
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/await"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/internal/textfmt"
)

func closeCommand() command {
	o := newMarkOptions(request.DoClose)
	return command{
		name:     "close",
		operands: someServices,
		summary:  "Close virtual servers for planned work; their clients get the sorry server or page",
		example:  `luavs close web --why "migration" --for 1h`,
		flags: o.wholeServiceFlags(
			o.forFlag("reopen after this `DURATION` (default: page after an hour)"),
			o.deadlineFlag(),
			keepFlag(&o.command.Keep, "override the policy's keep with this `AMOUNT`, which must be 0"),
			boolFlag("wait", &o.wait, "wait until the real servers have left the IPVS table"),
			o.waitClusterFlag(),
			o.timeoutFlag(),
		),
		run: func(args []string, env Env) error {
			if o.waitCluster {
				return o.sendForServices(args, env, await.ClosedEverywhere, "has no real server left on any director in")
			}
			return o.sendForServices(args, env, await.Closed, "has no real server left in")
		},
	}
}

func reopenCommand() command {
	o := newMarkOptions(request.DoReopen)
	return command{
		name:     "reopen",
		operands: someServices,
		summary:  "Reopen closed virtual servers; the drains of their real servers stay",
		example:  "luavs reopen web --wait --timeout 2m",
		flags: o.wholeServiceFlags(
			boolFlag("wait", &o.wait, "wait until real servers get the clients, even after an earlier reopen"),
			o.timeoutFlag(),
		),
		run: func(args []string, env Env) error {
			o.command.Repeat = o.waits()
			return o.sendForServices(args, env, await.Reopened, "serves its clients at")
		},
	}
}

// wholeServiceFlags returns the flags that close and reopen both have, followed by others.
func (o *markOptions) wholeServiceFlags(others ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		listenFlag(&o.socket),
		whyFlag(&o.command.Why),
		boolFlag("json", &o.asJSON, "print the result as JSON"),
	}, others...)
}

// sendForServices sends the command for the virtual servers with some names, and carries out --wait.
func (o *markOptions) sendForServices(names []string, env Env, goal await.Goal, done string) error {
	o.command.Services = names
	const noServer = ""
	reply, err := o.send(noServer, env, describeWholeService)
	if err != nil {
		return err
	}
	return o.waitForAll(reply.Servers, env, goal, done)
}

// describeWholeService describes a virtual server after close or reopen.
func describeWholeService(r request.Result) string {
	text := terminal.Line(r.Reason)
	if r.Active == 0 {
		return text + cutOffText(r)
	}
	text += "; the real servers have " + textfmt.Count(int(r.Active), "active connection")
	if !r.Until.IsZero() {
		text += ", " + cutOff(r.Until, time.Now())
	}
	return text
}
