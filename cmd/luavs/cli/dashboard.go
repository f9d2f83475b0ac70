package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/user"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
)

const defaultKeyLifetime = 12 * time.Hour

type dashboardOptions struct {
	socket   string
	key      api.Key
	lifetime time.Duration
	list     bool
	revoke   string
}

func dashboardCommand() command {
	o := &dashboardOptions{lifetime: defaultKeyLifetime}
	return command{
		name:    "dashboard",
		summary: "Print the URL of the dashboard with a new access key",
		example: "luavs dashboard --see-only --for 30d",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			durationFlag("for", &o.lifetime, positiveDuration, "the key expires after this `DURATION`, such as 30d"),
			stringFlag("as", &o.key.Name, "`NAME` of the key in the event history (default: your user name)"),
			boolFlag("see-only", &o.key.SeeOnly, "create a read-only key"),
			boolFlag("list", &o.list, "list the keys"),
			stringFlag("revoke", &o.revoke, "revoke all keys with this `NAME`"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *dashboardOptions) run(client *api.Client, _ []string, env Env) error {
	if me, err := user.Current(); err == nil {
		o.key.Name = cmp.Or(o.key.Name, os.Getenv("SUDO_USER"), me.Username)
	}
	o.key.Until = time.Now().Add(o.lifetime)
	r := api.KeyRequest{Revoke: o.revoke}
	if !o.list && o.revoke == "" {
		r.New = &o.key
	}
	reply, err := client.Keys(context.Background(), r)
	if reply.URL != "" {
		fmt.Fprintln(env.Out, reply.URL)
		return nil
	}
	printKeys(env.Out, reply.Keys)
	return err
}
