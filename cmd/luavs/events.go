package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"luavs/engine/admin"
	"luavs/engine/journal"
)

// showEvents prints the journal of the daemon.
func showEvents(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	var q journal.Query
	socket, follow := f.listen(), f.Bool("f", false, "go on with new entries until Ctrl-C; one that grows is printed again")
	asJSON := f.Bool("json", false, "print a line of JSON for each entry")
	age := f.span("since", 0, "only entries of the last `time`, such as 2h or 3d")
	f.StringVar(&q.Server, "server", "", "only entries of the server with this `address` or name")
	f.StringVar(&q.Service, "service", "", "only entries of the virtual server with this `address` or name")
	if err := f.noArgs(args); err != nil {
		return err
	}
	if *age > 0 {
		q.Since = time.Now().Add(-*age)
	} else if *follow {
		q.Limit = 10
	}
	show := func(e journal.Entry) { printEntry(s.out, "", e) }
	if *asJSON {
		show = func(e journal.Entry) { json.NewEncoder(s.out).Encode(e) }
	}
	ctx, stop := untilSignal()
	defer stop()
	client := admin.NewClient(*socket)
	next := func() error {
		found, err := client.Journal(ctx, q)
		for _, e := range found.Entries {
			show(e)
		}
		if err == nil {
			q.After, q.Limit = found.Revision, 0
		}
		return err
	}
	if err := next(); err != nil || !*follow {
		return err
	}
	repeat(ctx, next, s.err)
	return nil
}

// repeat calls f each second until ctx ends. It tells when f begins to fail, and goes on: the daemon may restart.
func repeat(ctx context.Context, f func() error, w io.Writer) {
	for failed := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		err := f()
		if err != nil && !failed && ctx.Err() == nil {
			fmt.Fprintln(w, "luavs:", err)
		}
		failed = err != nil
	}
}

func printEntry(w io.Writer, indent string, e journal.Entry) {
	text := e.Text()
	if did := e.DidText(); did != "" {
		text += "; " + did
	}
	fmt.Fprintf(w, "%s%s  %s\n", indent, e.At.Local().Format(time.DateTime), safe(text))
}
