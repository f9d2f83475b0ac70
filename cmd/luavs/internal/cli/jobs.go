package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/checks/check"
	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

type jobsOptions struct {
	socket     string
	request    engine.JobRequest
	runFlag    cli.Flag
	cancelFlag cli.Flag
	asJSON     bool
	dismisses  bool
}

func jobsCommand() command {
	o := &jobsOptions{}
	o.runFlag = stringFlag("run", &o.request.Name, "run the job with this `NAME` now and wait for it; exit with 1 unless it succeeds")
	o.cancelFlag = stringFlag("cancel", &o.request.Name, "cancel the running or pending work with this `NAME`; a job keeps its schedule")
	return command{
		name:    "jobs",
		summary: "List jobs, running work and windows, or run or cancel a job",
		example: "luavs jobs --run nightly",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			o.runFlag,
			o.cancelFlag,
			boolFlag("dismiss", &o.dismisses, "end the warnings about interrupted work and failed handlers"),
			stringFlag("policy", &o.request.Policy, "look only in this policy `FILE` (path or file name)"),
			boolFlag("json", &o.asJSON, "print JSON"),
		},
		run: o.run,
	}
}

func (o *jobsOptions) run(_ []string, env Env) error {
	if o.runFlag.IsSet() && o.cancelFlag.IsSet() {
		return usagef("jobs: either --run or --cancel, not both")
	}
	namesWork := o.runFlag.IsSet() || o.cancelFlag.IsSet()
	if o.dismisses && namesWork {
		return usagef("jobs: --dismiss cannot be combined with --run or --cancel")
	}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	if o.runFlag.IsSet() {
		return o.runJob(client, env.Out)
	}
	if o.cancelFlag.IsSet() {
		return o.cancel(client, env.Out)
	}
	if o.dismisses {
		return o.dismiss(client, env.Out)
	}
	all, err := client.StatusOf(context.Background(), outlook.Query{Trouble: true, Brief: true}) // it needs no services
	if err != nil {
		return err
	}
	all.Policies = slices.DeleteFunc(all.Policies, func(p status.PolicyStatus) bool { return !o.request.SelectsPolicy(p.Name) })
	switch {
	case len(all.Policies) == 0 && o.request.Policy != "":
		return fmt.Errorf("jobs: there is no policy %q; luavs status lists them", o.request.Policy)
	case o.asJSON:
		return json.NewEncoder(env.Out).Encode(all.Jobs())
	}
	printJobs(env.Out, all.Jobs(), all.Now)
	printWork(env.Out, all)
	printWindows(env.Out, all.Windows(), all.Now)
	return nil
}

func (o *jobsOptions) runJob(client *admin.Client, w io.Writer) error {
	run, err := client.RunJob(context.Background(), o.request)
	if err != nil {
		return err
	}
	if o.asJSON {
		err = json.NewEncoder(w).Encode(run)
	} else {
		fmt.Fprintf(w, "%s: %s after %v\n", o.request.Name, run.Result, run.Took().Round(time.Millisecond))
	}
	if run.Result != status.JobOK {
		return fmt.Errorf("job %s: %s", o.request.Name, terminal.Line(run.Error))
	}
	return err
}

func (o *jobsOptions) cancel(client *admin.Client, w io.Writer) error {
	work, err := client.CancelWork(context.Background(), o.request)
	if err != nil {
		return err
	}
	if o.asJSON {
		return json.NewEncoder(w).Encode(work)
	}
	fmt.Fprintln(w, "cancelled", terminal.Line(work.Title()))
	for _, server := range work.KeepsOut {
		fmt.Fprintln(w, terminal.Line(server), "stays out of rotation; luavs resume puts it back")
	}
	if work.Program != "" {
		fmt.Fprintln(w, "the program", terminal.Line(work.Program), "continues until it exits")
	}
	return nil
}

func (o *jobsOptions) dismiss(client *admin.Client, w io.Writer) error {
	dismissed, err := client.DismissWarnings(context.Background(), o.request.Policy)
	if err != nil {
		return err
	}
	if o.asJSON {
		return json.NewEncoder(w).Encode(dismissed)
	}
	if len(dismissed) == 0 {
		fmt.Fprintln(w, "There is no warning about interrupted work or a failed handler.")
	}
	for _, evidence := range dismissed {
		fmt.Fprintln(w, "dismissed:", terminal.Line(evidence))
	}
	return nil
}

func printWork(w io.Writer, s status.Status) {
	all, more := s.Work()
	if len(all) == 0 {
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nWORK\tKIND\tAGE\tSTATE\tABOUT\tPOLICY")
	for _, work := range all {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", terminal.Line(work.Name), work.Kind, since(work.Since, s.Now),
			terminal.Line(work.Progress(s.Now)), terminal.Line(cmp.Or(work.About, "-")), terminal.Line(work.Policy))
	}
	table.Flush()
	if more > 0 {
		fmt.Fprintln(w, check.AndMore(more))
	}
}

func printWindows(w io.Writer, windows []status.WindowStatus, now time.Time) {
	if len(windows) == 0 {
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nWINDOW\tACTIVE UNTIL\tNEXT START\tPOLICY")
	for _, window := range windows {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", terminal.Line(window.Name), upcoming(window.Until, now), upcoming(window.Next, now), terminal.Line(window.Policy))
	}
	table.Flush()
}

func printJobs(w io.Writer, jobs []status.JobStatus, now time.Time) {
	if len(jobs) == 0 {
		fmt.Fprintln(w, "There are no cron or every jobs.")
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "JOB\tSCHEDULE\tLAST RUN\tRESULT\tDURATION\tNEXT RUN\tPOLICY")
	for _, j := range jobs {
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n",
			terminal.Line(j.Name), terminal.Line(j.Schedule), lastRunCells(j, now), upcoming(j.Next, now), terminal.Line(j.Policy))
	}
	table.Flush()
	for _, j := range jobs {
		if j.Last.Error != "" {
			fmt.Fprintln(w, terminal.Line(j.Name+": "+j.Last.Error))
		}
	}
}

func lastRunCells(j status.JobStatus, now time.Time) string {
	switch {
	case !j.RunningSince.IsZero():
		return since(j.RunningSince, now) + " ago\trunning\t-"
	case j.Last.Result == "":
		return "never\t-\t-"
	}
	return fmt.Sprintf("%s ago\t%s\t%v", since(j.Last.Started, now), j.Last.Result, j.Last.Took().Round(time.Millisecond))
}

// upcoming returns a future time, and how far away it is.
func upcoming(t, now time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return fmt.Sprintf("%s (in %s)", t.Local().Format(time.DateTime), since(now, t))
}
