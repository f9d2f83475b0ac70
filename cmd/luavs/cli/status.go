package cli

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

const (
	// allRows is a limit that the rows of a view never reach.
	allRows = 1 << 20

	// minSummarizedLines is up to how many lines a terminal gets the whole status, even if it has to scroll.
	minSummarizedLines = 40

	// maxSummaryRows is how many virtual servers a summary describes. Its last line names the others too.
	maxSummaryRows = 10

	// maxAffectedNames limits each list of names in that line, in bytes.
	maxAffectedNames = 400
)

type statusOptions struct {
	socket    string
	trouble   bool
	all       bool
	asJSON    bool
	asMetrics bool
	asPlugin  bool
	timeout   time.Duration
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
			boolFlag("all", &o.all, "show all virtual servers even if they do not fit the terminal, and list all servers in rotation"),
			boolFlag("json", &o.asJSON, "print the status as JSON"),
			boolFlag("metrics", &o.asMetrics, "print the metrics in the Prometheus text format"),
			boolFlag(pluginFlag, &o.asPlugin, "act as a monitoring plugin: print one line with performance data, and exit with 0 to 3"),
			pluginTimeoutFlag(&o.timeout),
		},
		run: o.run,
	}
}

func (o *statusOptions) run(args []string, env Env) error {
	q := summary.Query{Find: strings.Join(args, " "), Trouble: o.trouble}
	if o.asPlugin {
		return o.runAsPlugin(q.Find, env.Out)
	}
	if o.timeout != 0 {
		return usagef("status: --timeout needs --nagios")
	}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(terminal.Unfiltered(env.Out), 64<<10) // The filter comes first, so that colours can pass.
	err = o.print(context.Background(), terminal.Writer{Writer: out}, client, q)
	out.Flush() // Main reports a write that has failed.
	if err == nil && q.Trouble && q.Find != "" {
		warnOfUnknownName(client, q.Find, env.Err)
	}
	return err
}

// warnOfUnknownName keeps a misspelt name from passing for a virtual server without trouble.
func warnOfUnknownName(client *api.Client, name string, w io.Writer) {
	_, _, err := selectedStatus(context.Background(), client, summary.Query{Find: name})
	if err != nil {
		fmt.Fprintln(w, "warning:", err)
	}
}

// print prints the status in the form that the flags ask for.
func (o *statusOptions) print(ctx context.Context, out io.Writer, client *api.Client, q summary.Query) error {
	switch {
	case o.asMetrics && q != (summary.Query{}):
		return usagef("status: --metrics prints all virtual servers, and takes no filter")
	case o.asMetrics:
		text, err := client.Metrics(ctx)
		out.Write(text)
		return err
	case o.asJSON:
		return printJSONStatus(ctx, out, client, q)
	}
	w := pageWithoutDomain(out)
	w.showsDetails = o.all
	wantsDetails := o.all || q != (summary.Query{})
	switch {
	case !w.isTerminal():
	case wantsDetails:
		w.askForNames(ctx, client)
	default:
		// After an error the whole status is asked for, which a daemon of any version has.
		v, err := client.View(ctx, summary.Query{Trouble: true, Limit: allRows, NamesPeers: true})
		w.learnNames(v.Summary)
		_, height := terminal.Size()
		if err == nil && estimateLines(v.Summary) > max(minSummarizedLines, height) {
			printSummary(w, v)
			return nil
		}
	}
	return o.printSelected(ctx, w, client, q)
}

// A jsonStatus is what --json prints: the daemon's status, and what the first line of the text says.
type jsonStatus struct {
	Health jsonHealth `json:"health"`
	status.Status
}

type jsonHealth struct {
	Condition assess.Condition `json:"condition"`
	Title     string           `json:"title"`
	Text      string           `json:"text"`
}

// printJSONStatus prints the virtual servers that a query selects, with the overall health of all.
func printJSONStatus(ctx context.Context, w io.Writer, client *api.Client, q summary.Query) error {
	found, err := client.StatusOf(ctx, q)
	if err != nil {
		return err
	}
	health, err := overallHealth(ctx, client, q, healthOf(found))
	if err != nil {
		return err
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(jsonStatus{jsonHealth{health.Condition, health.Title, health.Text}, found})
}

// printSelected prints the virtual servers that a query selects. With a name, the first line is about them alone.
func (o *statusOptions) printSelected(ctx context.Context, w *page, client *api.Client, q summary.Query) error {
	found, health, err := selectedStatus(ctx, client, q)
	if err != nil {
		return err
	}
	overall, err := overallHealth(ctx, client, q, health)
	if err != nil {
		return err
	}
	health = overall
	if q.Find != "" {
		found = withoutOtherFindings(found)
		health = healthOf(found)
	}
	others := countUnhealthy(overall) - countUnhealthy(health)
	if health.Condition == assess.Well && overall.Condition != assess.Well {
		health.Title = fmt.Sprintf("No problem in what matches %q", q.Find)
		health.Headline.Title = health.Title
	}
	var shown summary.View
	if w.isTerminal() {
		shown = viewOf(found)
		w.glance = glanceAt(w, shown, found.AllServices())
	}
	printVerdict(w, health)
	fmt.Fprintln(w)
	printStatus(w, found, found.Now, o.rotationStyle())
	if others > 0 {
		hidden := textfmt.Count(others, "other virtual server")
		fmt.Fprintf(w, "\nNot shown: problems of %s. Run luavs status --trouble.\n", hidden)
	}
	if _, height := terminal.Size(); w.isTerminal() && w.lines >= height {
		printReminder(w, health, shown)
	}
	return nil
}

// printVerdict prints the first line of the status.
func printVerdict(w *page, o summary.Summary) {
	if !w.isTerminal() {
		terminal.Fprintln(w, o.String())
		return
	}
	h := o.Headline
	w.printTitled(h.Condition, h.Title+".", " "+h.Text)
}

// printReminder ends a status whose verdict has scrolled away.
func printReminder(w *page, health summary.Summary, shown summary.View) {
	if !shown.Small {
		printAffected(w, shown.Rows)
		return
	}
	w.endParagraph()
	if w.glance.pair != nil {
		printPair(w, w.glance.pair, shown.Now)
	}
	printVerdict(w, health)
}

func countUnhealthy(o summary.Summary) int { return o.Services[assess.Bad] + o.Services[assess.Warn] }

// withoutOtherFindings drops the diagnosed problems that are only about virtual servers which a status omits.
func withoutOtherFindings(s status.Status) status.Status {
	isShown := map[status.FindingName]bool{}
	for _, service := range s.AllServices() {
		isShown[status.FindingName(service.VIPProblem)] = true
		for _, name := range service.Findings {
			isShown[name] = true
		}
	}
	s.Open = slices.DeleteFunc(assess.DirectorProblems(s), func(p problem.Problem) bool {
		namesServices := len(p.Services) > 0
		return namesServices && !isShown[status.FindingName(p.Name)]
	})
	return s
}

func (o *statusOptions) rotationStyle() rotationStyle {
	if o.all {
		return listAllMembers
	}
	return countManyMembers
}

// selectedStatus returns the virtual servers that a query selects, and their health. A name must match at least one.
func selectedStatus(ctx context.Context, client *api.Client, q summary.Query) (status.Status, summary.Summary, error) {
	found, err := client.StatusOf(ctx, summary.Query{Find: q.Find, Trouble: q.Trouble, Brief: true})
	if err != nil {
		return status.Status{}, summary.Summary{}, err
	}
	found.Now = time.Now()
	health := healthOf(found)
	if q.Find != "" && !q.Trouble && len(health.Services) == 0 {
		err = fmt.Errorf("status: no virtual server matches %q by name, address or reason", q.Find)
	}
	return found, health, err
}

// healthOf returns the health of a director that has only the virtual servers of a status.
func healthOf(s status.Status) summary.Summary { return viewOf(s).Summary }

// viewOf returns that health with the rows of the virtual servers that are not well.
func viewOf(s status.Status) summary.View {
	v, _ := summary.Look(status.StreamOf(s), nil, summary.Query{Trouble: true, Limit: allRows}) // It reads nothing that could fail.
	return v
}

func countServices(o summary.Summary) (services int) {
	for _, n := range o.Services {
		services += n
	}
	return services
}

// estimateLines returns about how many lines the full status takes.
func estimateLines(o summary.Summary) int {
	const linesAboveTable = 6
	return linesAboveTable + countServices(o) + o.Totals.Servers
}

// overallHealth returns the health of all virtual servers, given that of those which a query selects.
func overallHealth(ctx context.Context, client *api.Client, q summary.Query, ofSelected summary.Summary) (summary.Summary, error) {
	if q == (summary.Query{}) {
		return ofSelected, nil
	}
	v, err := client.View(ctx, summary.Query{Limit: 1})
	return v.Summary, err
}

// printSummary prints the worst virtual servers in short, for a terminal that has no room for all.
func printSummary(w *page, v summary.View) {
	o := v.Summary
	if o.Condition != assess.Well {
		o.Text, o.Headline.Text = "", "" // Each cause follows with its reason.
	}
	w.glance = glanceAt(w, summary.View{Summary: o}, nil)
	printVerdict(w, o)
	fmt.Fprintln(w)
	printLines(w, o.Hints)
	if o.DirectorLines() != nil {
		printPair(w, o.DirectorLines(), v.Now)
	} else {
		printLines(w, slices.DeleteFunc([]string{o.Share, o.Readiness}, func(line string) bool { return line == "" }))
		printLines(w, o.VIPs)
	}
	for _, g := range o.Open {
		if g.Service == "" { // The problems of a virtual server follow its name.
			printProblem(w, "", g.Problem, g.Text, v.Now)
		}
	}
	for _, r := range v.Rows[:min(len(v.Rows), maxSummaryRows)] {
		if r.Condition == assess.Bad && !r.FailingOpen {
			r.Summary += "; clients are affected"
		}
		terminal.Fprintln(w, r.Name, r.Summary)
		printPolicyReason(w, r.Reason)
		for _, g := range r.Problems {
			printProblem(w, "  ", g.Problem, g.Text, v.Now)
		}
		for _, t := range r.Troubles {
			w.printParts("  ", t.What(v.Now)+"; "+t.Did, w.domain.List(t.Names, t.Count))
		}
	}
	terminal.Fprintf(w, "%d of %s healthy. For details, run luavs status with a NAME, --trouble or --all.\n",
		o.Services[assess.Well], textfmt.Count(countServices(o), "virtual server"))
	printAffected(w, v.Rows)
}

// printAffected names the virtual servers that are not healthy. It ends a long status, whose beginning scrolls away.
func printAffected(w *page, rows []summary.ServiceSummary) {
	names := map[assess.Condition][]string{}
	var failingOpen []string
	for _, r := range rows {
		if r.FailingOpen {
			failingOpen = append(failingOpen, r.Name)
		} else {
			names[r.Condition] = append(names[r.Condition], r.Name)
		}
	}
	var sentences []string
	if bad := names[assess.Bad]; len(bad) > 0 {
		sentences = append(sentences, "Clients are affected in "+phrase.ListWithin(bad, maxAffectedNames)+".")
	}
	if len(failingOpen) > 0 {
		sentences = append(sentences, "Clients still go to failing servers in "+phrase.ListWithin(failingOpen, maxAffectedNames)+".")
	}
	if warned := names[assess.Warn]; len(warned) > 0 {
		sentences = append(sentences, "Attention is needed in "+phrase.ListWithin(warned, maxAffectedNames)+".")
	}
	if len(sentences) > 0 {
		terminal.Fprintln(w, strings.Join(sentences, " "))
	}
}
