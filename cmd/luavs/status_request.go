package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"golang.org/x/term"

	"luavs/engine/admin"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// showStatus prints the status of the daemon.
func showStatus(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	var q outlook.Query
	socket, all := f.listen(), f.Bool("all", false, "print all virtual servers, even if they do not fit the terminal")
	f.BoolVar(&q.Trouble, "trouble", false, "print only virtual servers that are not well")
	asJSON := f.Bool("json", false, "print JSON; fields are added in later versions, never renamed")
	asMetrics := f.Bool("metrics", false, "print metrics in the Prometheus text format, including those of policies")
	words, err := f.parse(args)
	if err != nil {
		return err
	}
	defer debug.SetGCPercent(debug.SetGCPercent(800)) // nearly all that it allocates lives until its end
	q.Find = strings.Join(words, " ")
	ctx, client := context.Background(), admin.NewClient(*socket)
	out := bufio.NewWriterSize(s.out, 64<<10)
	defer out.Flush()
	switch {
	case *asMetrics && q != (outlook.Query{}):
		return usageError{"status: --metrics prints all virtual servers, and takes no filter"}
	case *asMetrics:
		text, err := client.Metrics(ctx)
		out.Write(text)
		return err
	case *asJSON:
		found, err := client.StatusOf(ctx, q)
		if err != nil {
			return err
		}
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(found)
	}
	if _, height, err := term.GetSize(int(os.Stdout.Fd())); err == nil && !*all && q == (outlook.Query{}) {
		// After an error the whole status is asked for, which a daemon of any version has.
		if v, err := client.View(ctx, outlook.Query{Trouble: true, Limit: 10}); err == nil && printSummary(out, v, max(40, height)) {
			return nil
		}
	}
	return printSelected(ctx, out, client, q)
}

// printSelected prints the virtual servers that a query selects, below the verdict on all.
func printSelected(ctx context.Context, w io.Writer, client *admin.Client, q outlook.Query) error {
	found, err := client.StatusOf(ctx, outlook.Query{Find: q.Find, Trouble: q.Trouble, Brief: true})
	if err != nil {
		return err
	}
	found.Now = time.Now()
	v, _ := outlook.Look(status.StreamOf(found), nil, outlook.Query{}) // it reads nothing that could fail
	if q.Find != "" && !q.Trouble && v.More == 0 {
		return fmt.Errorf("status: no virtual server has %q in a name, an address or a reason", q.Find)
	}
	if q != (outlook.Query{}) {
		if v, err = client.View(ctx, outlook.Query{Limit: 1}); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "%s\n\n", safe(v.Outlook.String()))
	printStatus(w, found, found.Now)
	return nil
}

// printSummary prints the worst virtual servers in short, and reports true, if all would take more than so
// many lines.
func printSummary(w io.Writer, v outlook.View, lines int) bool {
	o, services := v.Outlook, 0
	for _, n := range o.Services {
		services += n
	}
	if 4*services+o.Totals.Servers <= lines {
		return false
	}
	fmt.Fprintf(w, "%s\n\n", safe(o.String()))
	if o.Share != "" {
		fmt.Fprintln(w, safe(o.Share))
	}
	for _, line := range o.VIPs {
		fmt.Fprintln(w, safe(line))
	}
	for _, p := range o.Problems {
		fmt.Fprintln(w, "PROBLEM", safe(p))
	}
	for _, r := range v.Rows {
		fmt.Fprintln(w, safe(r.Name), r.Summary)
		if r.Problem != "" {
			fmt.Fprintln(w, "  PROBLEM", safe(r.Problem))
		}
		for _, t := range r.Troubles {
			fmt.Fprintf(w, "  %s; %s\n", safe(t.Text(v.Now)), t.Did)
		}
	}
	fmt.Fprintf(w, "%d of %s are well. For more: luavs status NAME, --trouble or --all\n", o.Services[outlook.Well], count(services, "virtual server"))
	return true
}
