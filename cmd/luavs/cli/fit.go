package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/status/summary"
)

// maxFitServices limits the virtual servers that luavs fit reads. The least healthy come first.
const maxFitServices = 1000

func fitCommand() command {
	var socket string
	var isStrict bool
	return command{
		name:     "fit",
		operands: operands{syntax: "[NAME]", max: unlimited},
		summary:  "Exit with 0 if this director is eligible to receive traffic",
		example:  "luavs fit web",
		flags: []cli.Flag{
			listenFlag(&socket),
			boolFlag("strict", &isStrict, "also fail if this director would not serve all that its peer serves"),
		},
		run: withClient(&socket, func(client *api.Client, args []string, env Env) error {
			return runFit(client, args, isStrict, env)
		}),
	}
}

func runFit(client *api.Client, args []string, isStrict bool, env Env) error {
	q := summary.Query{Find: strings.Join(args, " "), Limit: maxFitServices}
	v, err := client.View(context.Background(), q)
	if err != nil {
		return err
	}
	why, known := v.WhyUnfit(q.Find)
	// Policies differ during every deployment, so only --strict may fail for that.
	if isStrict && why == "" {
		why = strings.Join(v.Summary.Lacks, "; ")
	}
	switch {
	case !known:
		return usagef("fit: there is no vrrp, announce or virtual server %q; luavs status lists them", q.Find)
	case why != "":
		fmt.Fprintln(env.Out, "not fit:", terminal.Line(why))
		return errReported
	}
	// The health checks of other programs give a name, and may take any further output for a failure.
	if q.Find == "" {
		warnOfLosses(v.Summary.Lacks, env.Err)
	}
	// This write is not checked, because exit code 1 would take the traffic away from a healthy director.
	fmt.Fprintln(env.output.target, "fit")
	return nil
}
