package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/status"
)

type pauseOptions struct {
	socket  string
	request request.Pause
	lasts   time.Duration
}

func pauseCommand() command {
	o := &pauseOptions{}
	return command{
		name:     "pause",
		operands: operands{syntax: "NAME...", min: 1, max: unlimited, noun: "job, remedy, window or notifier"},
		summary:  "Pause jobs, remedies, windows or notifiers for a time",
		example:  `luavs pause nightly --for 2h --why "incident 42"`,
		flags: []cli.Flag{
			listenFlag(&o.socket),
			durationFlag("for", &o.lasts, positiveDuration, "end the pause after this `DURATION` (required)"),
			whyFlag(&o.request.Why),
			stringFlag("policy", &o.request.Policy, "look only in this policy `FILE` (path or file name)"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *pauseOptions) run(client *api.Client, names []string, env Env) error {
	if o.lasts == 0 {
		return usagef("pause: say how long, as in --for 1h")
	}
	o.request.Names = names
	o.request.For = o.lasts.String()
	reply, err := client.Pause(context.Background(), o.request)
	printWarnings(env.Err, reply.Warning)
	for _, p := range reply.Pauses {
		terminal.Fprintf(env.Out, "%s %s in %s: paused until %s\n", p.Kind, p.Name, p.Policy, p.Until.Local().Format(time.DateTime))
	}
	return err
}

// printResumedPauses prints the pauses that a resume has ended.
func printResumedPauses(w io.Writer, pauses []status.PauseStatus) {
	for _, p := range pauses {
		terminal.Fprintf(w, "%s %s in %s: no longer paused\n", p.Kind, p.Name, p.Policy)
	}
}

// printWarnings prints each line of a text as a warning.
func printWarnings(w io.Writer, text string) {
	for line := range strings.Lines(text) {
		terminal.Fprintf(w, "warning: %s\n", strings.TrimSpace(line))
	}
}

// printPauses prints the pauses of a policy in the status.
func printPauses(w io.Writer, pauses []status.PauseStatus, now time.Time) {
	for _, p := range pauses {
		text := fmt.Sprintf("PAUSED %s %s until %s, by %s", p.Kind, p.Name, upcoming(p.Until, now), cmp.Or(p.By, "an operator"))
		if p.Why != "" {
			text += ": " + p.Why
		}
		terminal.Fprintf(w, "  %s\n", text)
	}
}
