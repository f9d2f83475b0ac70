package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/doctor"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
)

// luavs doctor prints why a director does not serve its clients, or what a real server needs.

type doctorOptions struct {
	dataplane daemon.Dataplane
	socket    string
	share     []string
	allowed   host.Permissions
	server    netip.Addr
	clients   []netip.Addr
	silenced  []doctor.Name
	passive   bool
	asJSON    bool
}

func doctorCommand() command {
	o := &doctorOptions{}
	return command{
		name:       "doctor",
		operands:   operands{syntax: "[PATH...]", max: unlimited},
		summary:    "Find out why clients are not served, and print the fixes",
		example:    "luavs doctor --client 198.51.100.7",
		likeDaemon: true,
		flags: append([]cli.Flag{
			funcFlag("client", "find what stops the failing client with this `ADDR`; can be repeated", o.addClient),
			funcFlag("server", "print the commands that the real server with this `ADDR` needs, instead of findings", o.setServer),
			boolFlag("passive", &o.passive, "send no probes to servers and neighbours"),
			boolFlag("json", &o.asJSON, "print JSON"),
			silenceFlag(&o.silenced),
			dataplaneFlag(&o.dataplane),
			listenFlag(&o.socket),
			shareFlag(&o.share),
		}, allowFlags(&o.allowed)...),
		run: o.run,
	}
}

// parseHost parses an IP address, and ignores a port.
func parseHost(text string) (netip.Addr, error) {
	addr, err := netip.ParseAddr(text)
	if withPort, errPort := netip.ParseAddrPort(text); errPort == nil {
		addr, err = withPort.Addr(), nil
	}
	if err != nil || addr.Zone() != "" {
		return netip.Addr{}, errors.New("expected an IP address, such as 192.168.0.1")
	}
	return addr.Unmap(), nil
}

func (o *doctorOptions) addClient(text string) error {
	addr, err := parseHost(text)
	o.clients = append(o.clients, addr)
	return err
}

func (o *doctorOptions) setServer(text string) (err error) {
	o.server, err = parseHost(text)
	return err
}

func (o *doctorOptions) run(paths []string, env Env) error {
	if o.dataplane != daemon.Kernel {
		return usagef("doctor: it examines the path through IPVS, which --dataplane %s does not use", o.dataplane)
	}
	ctx, stop := untilSignal()
	defer stop()
	d, err := o.readDirector(ctx, paths, env)
	if err != nil {
		return err
	}
	facts := doctor.Inspect(ctx, d.site, d.table, d.tableErr)
	if o.server.IsValid() {
		return o.printSetup(env.Out, d.site, facts)
	}
	if !o.passive {
		facts.Probe(ctx, d.site)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	findings := doctor.Merge(append(doctor.Examine(d.site, facts), d.findings...))
	findings = doctor.Silence(doctor.WithoutGuesses(findings), slices.Concat(o.silenced, d.status.Silenced))
	doctor.SortByLikelihood(findings)
	if o.asJSON {
		err = json.NewEncoder(env.Out).Encode(map[string][]doctor.Finding{"findings": append([]doctor.Finding{}, findings...)})
	} else {
		printDiagnosis(env.Out, findings, len(d.site.Services)+len(d.site.Proxied))
		printOtherProblems(env.Out, d.otherProblems())
	}
	if err == nil && slices.ContainsFunc(findings, doctor.Finding.IsProblem) {
		return errReported
	}
	return err
}

func (o *doctorOptions) printSetup(w io.Writer, site doctor.Site, facts *doctor.Facts) error {
	setup, found := doctor.ServerSetup(site, facts, o.server)
	if !found {
		return fmt.Errorf("no virtual server has the real server %v; declare it in a policy first", o.server)
	}
	if o.asJSON {
		return json.NewEncoder(w).Encode(setup)
	}
	fmt.Fprintf(w, "# Run as root on %v. These settings do not survive a reboot.\n", o.server)
	for _, note := range setup.Notes {
		fmt.Fprintln(w, "#", note)
	}
	for _, line := range setup.Commands {
		fmt.Fprintln(w, line)
	}
	return nil
}

func printDiagnosis(w io.Writer, findings []doctor.Finding, services int) {
	counts := map[doctor.Severity]int{}
	for _, f := range findings {
		counts[f.Severity]++
		printFinding(w, f)
	}
	fmt.Fprintf(w, "%s: %s, %s, %s not examined\n",
		textfmt.Count(services, "virtual server"),
		textfmt.Count(counts[doctor.Problem], "problem"),
		textfmt.Count(counts[doctor.Hint], "hint"),
		textfmt.Count(counts[doctor.Unexamined], "item"))
}

func printOtherProblems(w io.Writer, n int) {
	if n > 0 {
		fmt.Fprintf(w, "The daemon has %s; see luavs status.\n", textfmt.Count(n, "other problem"))
	}
}

// maxCommand limits a command of a fix, in bytes. It is generous, because half a command may do harm.
const maxCommand = 64 << 10

var confidenceTexts = map[doctor.Confidence]string{
	doctor.Blocked:     "certain, since a route rejects these packets",
	doctor.Unanswered:  "high, since no host has this address and no client has arrived",
	doctor.Lost:        "high, since the daemon has seen this work before",
	doctor.ClientsFail: "high, since clients depend on this and are not being served",
	doctor.Unconfirmed: "low; your setup may make up for this in a way that LuaVS cannot see",
}

func printFinding(w io.Writer, f doctor.Finding) {
	terminal.Fprintf(w, "%s\n  %s\n  Evidence: %s\n", headingOf(f), f.Effect, strings.ReplaceAll(f.Evidence, "\n", "; "))
	if f.Confidence != "" {
		terminal.Fprintf(w, "  Confidence: %s\n", confidenceTexts[f.Confidence])
	}
	if len(f.Fix) > 0 {
		terminal.Fprintf(w, "  Fix, on %s:\n", cmp.Or(f.FixOn, "this director"))
	}
	for _, command := range f.Fix {
		fmt.Fprintln(w, "   ", textfmt.Printable(command, maxCommand))
	}
	if f.Advice != "" {
		terminal.Fprintf(w, "  %s\n", f.Advice)
	}
	fmt.Fprintln(w)
}

func headingOf(f doctor.Finding) string {
	const maxNamed = 3
	heading := strings.ToUpper(string(f.Severity))
	if f.Severity != doctor.Unexamined {
		heading += " " + string(f.Name)
	}
	if len(f.Services) > 0 {
		heading += ": " + textfmt.ShortList(f.Services, maxNamed, ", ")
	}
	return heading
}

func silenceFlag(silenced *[]doctor.Name) cli.Flag {
	return funcFlag("silence", "hide the hint with this `NAME`; for a problem, use the field silence of its virtual server (repeatable)", func(text string) error {
		name := doctor.Name(text)
		known := append(doctor.Names(), doctor.Name(problem.PeerDiffers))
		if !slices.Contains(known, name) {
			return errors.New("want the name of a finding: " + textfmt.ShortList(known, len(known), ", "))
		}
		*silenced = append(*silenced, name)
		return nil
	})
}
