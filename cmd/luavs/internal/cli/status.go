package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/urfave/cli/v3"
	"golang.org/x/term"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/admin"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

type statusOptions struct {
	socket    string
	trouble   bool
	all       bool
	asJSON    bool
	asMetrics bool
}

func statusCommand() command {
	o := &statusOptions{}
	return command{
		name:     "status",
		operands: operands{syntax: "[NAME]", max: unlimited},
		summary:  "Show what is up and down, why, and since when",
		example:  "luavs status --trouble",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			boolFlag("trouble", &o.trouble, "show only the virtual servers that are not healthy"),
			boolFlag("all", &o.all, "show all virtual servers, even if they do not fit the terminal"),
			boolFlag("json", &o.asJSON, "print JSON; later versions add fields, but never rename them"),
			boolFlag("metrics", &o.asMetrics, "print the metrics in the Prometheus text format"),
		},
		run: o.run,
	}
}

func (o *statusOptions) run(args []string, env Env) error {
	q := outlook.Query{Find: strings.Join(args, " "), Trouble: o.trouble}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	ctx := context.Background()
	out := bufio.NewWriterSize(env.Out, 64<<10)
	defer out.Flush()
	switch {
	case o.asMetrics && q != (outlook.Query{}):
		return usagef("status: --metrics prints all virtual servers, and takes no filter")
	case o.asMetrics:
		text, err := client.Metrics(ctx)
		out.Write(text)
		return err
	case o.asJSON:
		found, err := client.StatusOf(ctx, q)
		if err != nil {
			return err
		}
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(found)
	}
	if _, height, err := term.GetSize(int(os.Stdout.Fd())); err == nil && !o.all && q == (outlook.Query{}) {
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
	fmt.Fprintf(w, "%s\n\n", terminal.Line(v.Outlook.String()))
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
	fmt.Fprintf(w, "%s\n\n", terminal.Line(o.String()))
	makeSafe(reflect.ValueOf(&o))
	printHintLines(w, o.Hints)
	if o.Share != "" {
		fmt.Fprintln(w, terminal.Line(o.Share))
	}
	for _, line := range o.VIPs {
		fmt.Fprintln(w, terminal.Line(line))
	}
	for _, g := range o.Open {
		if !g.IsShownByState() {
			printProblem(w, "", g.Problem, g.Text, v.Now)
		}
	}
	for _, r := range v.Rows {
		fmt.Fprintln(w, terminal.Line(r.Name), r.Summary)
		for _, t := range r.Troubles {
			fmt.Fprintf(w, "  %s; %s\n", terminal.Line(t.Text(v.Now)), t.Did)
		}
	}
	fmt.Fprintf(w, "%d of %s are well. For more: luavs status NAME, --trouble or --all\n", o.Services[outlook.Well], count(services, "virtual server"))
	return true
}
