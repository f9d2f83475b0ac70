package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

type jobsOptions struct {
	socket     string
	request    request.Job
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
		summary: "List jobs, running work, windows and remedies, or run or cancel a job",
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
	all, err := client.StatusOf(context.Background(), summary.Query{NoServices: true})
	if err != nil {
		return err
	}
	isOther := func(p status.PolicyStatus) bool { return !request.SelectsPolicy(o.request.Policy, p.Name) }
	all.Policies = slices.DeleteFunc(all.Policies, isOther)
	switch {
	case len(all.Policies) == 0 && o.request.Policy != "":
		return fmt.Errorf("jobs: there is no policy %q; luavs status lists them", o.request.Policy)
	case o.asJSON:
		return json.NewEncoder(env.Out).Encode(all.Jobs())
	}
	printJobs(env.Out, all.Jobs(), all.Now)
	printWork(env.Out, all)
	printWindows(env.Out, all.Windows(), all.Now)
	printRemedies(env.Out, all.Policies)
	printNotifiers(env.Out, all.Policies)
	printPauseTable(env.Out, all.Policies, all.Now)
	return nil
}

func (o *jobsOptions) runJob(client *api.Client, w io.Writer) error {
	run, err := client.RunJob(context.Background(), o.request)
	if err != nil {
		return err
	}
	if o.asJSON {
		err = json.NewEncoder(w).Encode(run)
	} else {
		fmt.Fprintf(w, "%s: %s after %v\n", o.request.Name, run.Result, run.Took().Round(time.Millisecond))
		if run.Output != "" {
			fmt.Fprintln(w, "output of", terminal.Line(run.Output))
		}
	}
	if run.Result != status.JobOK {
		return fmt.Errorf("job %s: %s", o.request.Name, terminal.Line(run.Error))
	}
	return err
}

func (o *jobsOptions) cancel(client *api.Client, w io.Writer) error {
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

func (o *jobsOptions) dismiss(client *api.Client, w io.Writer) error {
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
	var rows []string
	for _, work := range all {
		rows = append(rows, tableRow(work.Name, string(work.Kind), since(work.Since, s.Now), work.Progress(s.Now), work.About, work.Policy))
	}
	printSection(w, "WORK\tKIND\tAGE\tSTATE\tABOUT\tPOLICY", rows)
	if more > 0 {
		fmt.Fprintln(w, textfmt.AndMore(more))
	}
}

func printWindows(w io.Writer, windows []status.WindowStatus, now time.Time) {
	var rows []string
	for _, window := range windows {
		rows = append(rows, tableRow(window.Name, upcoming(window.Until, now), upcoming(window.Next, now), window.Policy))
	}
	printSection(w, "WINDOW\tACTIVE UNTIL\tNEXT START\tPOLICY", rows)
}

func printRemedies(w io.Writer, policies []status.PolicyStatus) {
	var rows []string
	for _, policy := range policies {
		for _, name := range policy.Remedies {
			rows = append(rows, tableRow(name, policy.Name))
		}
	}
	printSection(w, "REMEDY\tPOLICY", rows)
}

func printNotifiers(w io.Writer, policies []status.PolicyStatus) {
	var rows []string
	for _, policy := range policies {
		for _, name := range policy.Notifiers {
			rows = append(rows, tableRow(name, policy.Name))
		}
	}
	printSection(w, "NOTIFIER\tPOLICY", rows)
}

func printPauseTable(w io.Writer, policies []status.PolicyStatus, now time.Time) {
	var rows []string
	for _, policy := range policies {
		for _, p := range policy.Pauses {
			rows = append(rows, tableRow(p.Name, string(p.Kind), upcoming(p.Until, now), p.By, p.Why, p.Policy))
		}
	}
	printSection(w, "PAUSED\tKIND\tUNTIL\tBY\tREASON\tPOLICY", rows)
}

// tableRow joins cells for [printSection], with a dash for each empty one.
func tableRow(cells ...string) string {
	for i, cell := range cells {
		cells[i] = terminal.Line(cmp.Or(cell, "-"))
	}
	return strings.Join(cells, "\t")
}

// printSection prints a table after an empty line, unless it has no rows.
func printSection(w io.Writer, heading string, rows []string) {
	if len(rows) == 0 {
		return
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\n%s\n%s\n", heading, strings.Join(rows, "\n"))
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
			terminal.Line(j.Name), terminal.Line(j.Schedule), lastRunCells(j, now), nextRunCell(j, now), terminal.Line(j.Policy))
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
	case !j.LastElsewhere.IsZero():
		return since(j.LastElsewhere, now) + " ago\telsewhere\t-"
	case j.Last.Result == "":
		return "never\t-\t-"
	}
	return fmt.Sprintf("%s ago\t%s\t%v", since(j.Last.Started, now), j.Last.Result, j.Last.Took().Round(time.Millisecond))
}

func nextRunCell(j status.JobStatus, now time.Time) string {
	if j.Pause != nil && j.Next.Before(j.Pause.Until) {
		return "paused"
	}
	if j.Standby != "" {
		return "standing by: " + terminal.Line(j.Standby)
	}
	return upcoming(j.Next, now)
}

// upcoming returns a future time, and how far away it is.
func upcoming(t, now time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return fmt.Sprintf("%s (in %s)", t.Local().Format(time.DateTime), since(now, t))
}
