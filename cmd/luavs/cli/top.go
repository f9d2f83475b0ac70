package cli

import (
	"context"
	"os"

	"github.com/urfave/cli/v3"
	"golang.org/x/term"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/top"
)

type topOptions struct {
	socket string
	once   bool
}

func topCommand() command {
	o := &topOptions{}
	return command{
		name:    "top",
		summary: "Watch all virtual servers live in the terminal",
		example: "luavs top",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			boolFlag("once", &o.once, "print one screen without colours and exit"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *topOptions) run(client *api.Client, _ []string, env Env) error {
	if o.once || !term.IsTerminal(int(os.Stdout.Fd())) {
		return top.Once(context.Background(), client, env.Out)
	}
	ctx, stop := untilSignal()
	defer stop()
	return top.Run(ctx, client, os.Stdin, os.Stdout)
}
