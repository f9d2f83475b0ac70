package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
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
			boolFlag("now", &now, "cancel all running jobs and handlers instead of letting them finish"),
			listenFlag(&socket),
		},
		run: withClient(&socket, func(client *api.Client, _ []string, env Env) error {
			began := time.Now()
			postponed, err := client.RequestReload(context.Background(), now)
			switch {
			case len(postponed) > 0:
				fmt.Fprintln(env.Out, terminal.Line("postponed the reload of "+strings.Join(postponed, ", ")))
			case err == nil:
				fmt.Fprintln(env.Out, "reloaded")
			}
			noteUndone(client, began, env.Err)
			return err
		}),
	}
}

// noteUndone prints what the reload has left undone: the hints of each policy, and the work that it has interrupted,
// lets finish or waits for.
func noteUndone(client *api.Client, began time.Time, w io.Writer) {
	ctx, cancel := context.WithTimeout(context.Background(), noteTimeout)
	defer cancel()
	all, _ := client.StatusOf(ctx, summary.Query{NoServices: true}) // the result of the reload matters more
	// The daemon may have another clock.
	began = all.Now.Add(-time.Since(began))
	for _, p := range all.Policies {
		for _, text := range p.Hints {
			fmt.Fprintln(w, terminal.Line(p.Name+hintMark+text))
		}
		for _, work := range p.Interrupted {
			if !work.InterruptedAt.Before(began) {
				fmt.Fprintln(w, terminal.Line(p.Name+": interrupted "+work.Title()+", which was "+work.Progress(work.InterruptedAt)))
			}
		}
		noteAwaited(w, p, all.Now, func(work model.Work) time.Time { return work.FinishBy },
			"%s: the old version has up to %s to finish %s; to cancel that, run luavs reload --now\n")
		noteAwaited(w, p, all.Now, func(work model.Work) time.Time { return work.DelaysReloadUntil },
			"%s is unchanged, so its reload waits up to %s for %s; to cancel that and reload immediately, run luavs reload --now\n")
	}
}

// noteAwaited prints the work of a policy whose deadline is still to come. The format gets the policy, the time until
// the last deadline, and the work.
func noteAwaited(w io.Writer, p status.PolicyStatus, now time.Time, deadlineOf func(model.Work) time.Time, format string) {
	var titles []string
	var latest time.Time
	for _, work := range p.Work {
		if deadline := deadlineOf(work); deadline.After(now) {
			titles = append(titles, work.Title())
			latest = schedule.Latest(latest, deadline)
		}
	}
	if len(titles) > 0 {
		fmt.Fprintf(w, format, terminal.Line(p.Name), since(now, latest), terminal.Line(textfmt.ShortList(titles, maxAwaitedNamed, ", ")))
	}
}
