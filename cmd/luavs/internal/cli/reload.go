package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/engine/admin"
	"luavs/engine/outlook"
)

func reloadCommand() command {
	var socket string
	return command{
		name:    "reload",
		summary: "Reload all policies, and print their errors",
		example: "luavs reload",
		flags:   []cli.Flag{listenFlag(&socket)},
		run: func(_ []string, env Env) error {
			client, err := newClient(socket)
			if err != nil {
				return err
			}
			began := time.Now()
			if err := client.Reload(context.Background()); err != nil {
				return err
			}
			fmt.Fprintln(env.Out, "reloaded")
			notePostponed(client, began, env.Err)
			return nil
		},
	}
}

// notePostponed names the policies that a successful reload has left running.
func notePostponed(client *admin.Client, began time.Time, w io.Writer) {
	all, _ := client.StatusOf(context.Background(), outlook.Query{Trouble: true, Brief: true}) // the reload has succeeded anyway
	for _, p := range all.Policies {
		if p.Since.Before(began) && len(p.Work) > 0 {
			fmt.Fprintf(w, "%s is unchanged, and is reloaded when its work has ended; luavs jobs lists that\n", p.Name)
		}
	}
}
