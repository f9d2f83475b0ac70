package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/checks/check"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/admin"
	"luavs/engine/outlook"
	"luavs/engine/schedule"
)

const (
	maxAwaitedNamed = 3               // of each policy
	noteTimeout     = 5 * time.Second // a daemon that did not answer the reload must not cost as much time again
)

func reloadCommand() command {
	var socket string
	var now bool
	return command{
		name:    "reload",
		summary: "Reload all policies, and print their errors",
		example: "luavs reload",
		flags: []cli.Flag{
			boolFlag("now", &now, "cancel the running jobs and handlers of unchanged policies instead of letting them finish first"),
			listenFlag(&socket),
		},
		run: func(_ []string, env Env) error {
			client, err := newClient(socket)
			if err != nil {
				return err
			}
			postponed, err := client.RequestReload(context.Background(), now)
			switch {
			case len(postponed) > 0:
				fmt.Fprintln(env.Out, terminal.Line("postponed the reload of "+strings.Join(postponed, ", ")))
			case err == nil:
				fmt.Fprintln(env.Out, "reloaded")
			}
			noteUndone(client, env.Err)
			return err
		},
	}
}

// noteUndone prints what the reload has left undone: the hints of each policy, and the work for which the reload of an
// unchanged one waits.
func noteUndone(client *admin.Client, w io.Writer) {
	ctx, cancel := context.WithTimeout(context.Background(), noteTimeout)
	defer cancel()
	all, _ := client.StatusOf(ctx, outlook.Query{Trouble: true, Brief: true}) // the result of the reload matters more
	for _, p := range all.Policies {
		for _, text := range p.Hints {
			fmt.Fprintln(w, terminal.Line(p.Name+hintMark+text))
		}
		var titles []string
		var latest time.Time
		for _, work := range p.Work {
			if work.DelaysReloadUntil.After(all.Now) {
				titles = append(titles, work.Title())
				latest = schedule.Latest(latest, work.DelaysReloadUntil)
			}
		}
		if len(titles) > 0 {
			fmt.Fprintf(w, "%s is unchanged, so its reload waits up to %s for %s; to cancel that and reload immediately, run luavs reload --now\n",
				terminal.Line(p.Name), since(all.Now, latest), terminal.Line(check.ShortList(titles, maxAwaitedNamed, ", ")))
		}
	}
}
