package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/internal/poll"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/journal"
	"luavs/engine/outlook"
)

// followBacklog is how many past events -f prints first.
const followBacklog = 10

// followEvery is how often -f asks for new events.
const followEvery = time.Second

type eventsOptions struct {
	socket string
	query  journal.Query
	since  time.Duration
	follow bool
	asJSON bool
}

func eventsCommand() command {
	o := &eventsOptions{}
	return command{
		name:    "events",
		summary: "Show the event history: what happened, why, and what LuaVS did",
		example: "luavs events --since 2h --server web1",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			durationFlag("since", &o.since, positiveDuration, "show only the events of the last `DURATION`, such as 2h or 3d"),
			stringFlag("server", &o.query.Server, "show only the events of this real `SERVER` (address or name)"),
			stringFlag("service", &o.query.Service, "show only the events of this `SERVICE` (address or name of a virtual server)"),
			boolFlag("f", &o.follow, "follow new events until Ctrl-C; an event that is updated is printed again"),
			boolFlag("json", &o.asJSON, "print one line of JSON for each event"),
		},
		run: o.run,
	}
}

func (o *eventsOptions) run(_ []string, env Env) error {
	q := o.query
	if o.since > 0 {
		q.Since = time.Now().Add(-o.since)
	} else if o.follow {
		q.Limit = followBacklog
	}
	show := func(e journal.Entry) { printEntry(env.Out, "", e) }
	if o.asJSON {
		show = func(e journal.Entry) { json.NewEncoder(env.Out).Encode(e) }
	}
	ctx, stop := untilSignal()
	defer stop()
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	shown := 0
	next := func() error {
		found, err := client.Journal(ctx, q)
		shown += len(found.Entries)
		if !o.asJSON {
			found.Entries = outlook.MergeEchoes(found.Entries)
		}
		for _, e := range found.Entries {
			show(e)
		}
		if err == nil {
			q.After, q.Limit = found.Revision, 0
		}
		return err
	}
	if err := next(); err != nil {
		return err
	}
	isFiltered := q.Server != "" || q.Service != ""
	switch {
	case o.follow:
		keepFollowing(ctx, next, env.Err)
	case shown == 0 && isFiltered && !o.asJSON: // Silence after a misspelt name would suggest that nothing has happened.
		fmt.Fprintln(env.Err, "no events match; --server and --service need the full name or address, as luavs status shows it")
	}
	return nil
}

// keepFollowing calls next until ctx ends. It tells when next begins to fail, and goes on: the daemon may restart.
func keepFollowing(ctx context.Context, next func() error, w io.Writer) {
	failed := false
	_ = poll.Until(ctx, followEvery, func() (bool, error) { // only the end of ctx ends it
		err := next()
		if err != nil && !failed && ctx.Err() == nil {
			fmt.Fprintln(w, "luavs:", err)
		}
		failed = err != nil
		return false, nil
	})
}

func printEntry(w io.Writer, indent string, e journal.Entry) {
	text := e.Text()
	if did := e.DidText(); did != "" {
		text += "; " + did
	}
	fmt.Fprintf(w, "%s%s  %s\n", indent, e.At.Local().Format(time.DateTime), terminal.Line(text))
}
