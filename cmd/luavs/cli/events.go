package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/history"
	"luavs/engine/status/summary"
)

// followBacklog is how many past events -f prints first.
const followBacklog = 10

// followEvery is how often -f asks for new events.
const followEvery = time.Second

type eventsOptions struct {
	socket string
	query  history.Query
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
		run: withClient(&o.socket, o.run),
	}
}

func (o *eventsOptions) run(client *api.Client, _ []string, env Env) error {
	q := o.query
	if o.since > 0 {
		q.Since = time.Now().Add(-o.since)
	} else if o.follow {
		q.Limit = followBacklog
	}
	ctx := context.Background()
	if q.Server != "" {
		// After an error the name stays as it is, and the request for the history reports the cause.
		status, _ := client.StatusOf(ctx, summary.Query{Find: q.Server, SkipsReasons: true, Brief: true})
		q.Server, _ = fullName(status, q.Server)
	}
	w := newPage(ctx, env.Out, client)
	show := func(e history.Entry) { printEntry(w, "", e) }
	if o.asJSON {
		show = func(e history.Entry) { json.NewEncoder(env.Out).Encode(e) }
	}
	shown := 0
	next := func(ctx context.Context) error {
		found, err := client.History(ctx, q)
		shown += len(found.Entries)
		if !o.asJSON {
			found.Entries = summary.MergeEchoes(found.Entries)
		}
		for _, e := range found.Entries {
			show(e)
		}
		if err == nil {
			q.After, q.Limit = found.Revision, 0
		}
		return err
	}
	if err := next(ctx); err != nil {
		return err
	}
	isFiltered := q.Server != "" || q.Service != ""
	switch {
	case o.follow:
		keepFollowing(next, env)
	case shown == 0 && isFiltered && !o.asJSON: // Silence after a misspelt name would suggest that nothing has happened.
		fmt.Fprintln(env.Err, "no events match; --server and --service need a whole name or address, as luavs status shows it")
	}
	return nil
}

// keepFollowing calls next until Ctrl-C, or until output is lost. It tells when next begins to fail, and goes on:
// the daemon may restart.
func keepFollowing(next func(context.Context) error, env Env) {
	ctx, stop := untilSignal()
	defer stop()
	failed := false
	_ = api.PollUntil(ctx, followEvery, func() (bool, error) { // Its only error is the end of ctx.
		err := next(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			fmt.Fprintln(env.Err, "luavs:", err)
		}
		failed = err != nil
		return env.output.loss() != nil, nil
	})
}

// maxEntryNames is how many servers of an event are named, if they fit on a line.
const maxEntryNames = 3

// printEntry prints what has happened and why, to whom, and what LuaVS did: on one line if that fits.
func printEntry(w *page, indent string, e history.Entry) {
	e = w.peers.InEntry(w.domain.TrimEntry(e))
	what, who := e.Parts(maxEntryNames)
	if !w.fits(indent + partIndent + cmp.Or(who, what)) {
		what, who = e.Parts(1)
	}
	if named := e.Named(); named != "" && w.isTerminal() {
		what, who = named, ""
	}
	what = e.At.Local().Format(time.DateTime) + "  " + what
	did := w.domain.TrimList(e.DidText())
	line := indent + withNames(what, who) + "; " + did
	switch {
	case did == "":
		w.printParts(indent, what, who)
	case w.fits(line):
		terminal.Fprintln(w, line)
	default:
		w.printParts(indent, what, who)
		terminal.Fprintf(w, "%sLuaVS: %s\n", indent+partIndent, did)
	}
}
