package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
)

type reportOptions struct {
	socket string
	report request.Report
}

func reportCommand() command {
	o := &reportOptions{}
	return command{
		name:     "report",
		operands: operands{syntax: "SERVER pass|degraded|fail [TEXT]", min: 2, max: unlimited, noun: "server", endsWithText: true},
		summary:  "Report the health of a server to its check.ttl",
		example:  `luavs report web1 fail "disk full"`,
		flags: []cli.Flag{
			listenFlag(&o.socket),
			stringFlag("service", &o.report.Service, "report only to this `SERVICE`, such as \"tcp 10.0.0.1:80\" or its name (default: all)"),
			stringFlag("check", &o.report.Check, "`NAME` of the check, if the server has more than one check.ttl"),
			optionalStringFlag("weight", &o.report.Weight, "`WEIGHT` that the server should have, such as 50 or 50%"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *reportOptions) run(client *api.Client, args []string, env Env) error {
	r := o.report
	r.Server = args[0]
	r.Outcome = args[1]
	r.Text = strings.Join(args[2:], " ")
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	reached, err := client.Report(ctx, r)
	if err != nil {
		return err
	}
	for _, check := range reached {
		fmt.Fprintln(env.Out, "reported to", check)
	}
	return nil
}
