package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/checks/check"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/simulate"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

// luavs plan prints what policies would change in the IPVS table and in the VIPs, or what they would do in an outage. It
// applies nothing.

// statusTimeout is how long luavs plan waits for the status of the daemon.
const statusTimeout = 10 * time.Second

type planOptions struct {
	dataplane daemon.Dataplane
	socket    string
	marks     datapath.FWMarkRange
	probe     bool
	outage    simulate.Outage
	allowed   host.Permissions
}

func planCommand() command {
	o := &planOptions{}
	return command{
		name:       "plan",
		operands:   policyPaths,
		summary:    "Dry run: show what policies would change in the IPVS table",
		example:    "luavs plan --down web1 /etc/luavs",
		likeDaemon: true,
		flags: append([]cli.Flag{
			dataplaneFlag(&o.dataplane),
			listenFlag(&o.socket),
			pathMarksFlag(&o.marks),
			boolFlag("probe", &o.probe, "run each source and health check once, instead of assuming that every server is up"),
			funcFlag("down", "simulate an outage of these `SERVERS`, such as web1,192.168.0.2:80; nothing is sent or started", o.addDown),
			funcFlag("at", "with --down: `TIME` of the outage, such as 03:00 or \"2026-06-07 03:00\" (default: now)", o.setOutageTime),
			durationFlag("for", &o.outage.For, positiveDuration, "with --down: `DURATION` to simulate (default: 5m)"),
		}, allowFlags(&o.allowed)...),
		run: o.run,
	}
}

func (o *planOptions) run(paths []string, env Env) error {
	defer daemon.TuneCollectorForCommand()()
	simulates := o.outage.Down != nil
	hasTimes := !o.outage.At.IsZero() || o.outage.For != 0
	lacksOutage := hasTimes && !simulates
	probesOutage := o.probe && simulates
	if lacksOutage || probesOutage {
		return usagef("plan: --at and --for need --down, and --probe cannot be combined with it")
	}
	if simulates {
		return o.simulateOutage(paths, env)
	}
	kernel, closeKernel, err := o.dataplane.Open(env.OpenKernel, proxy.Options{})
	if err != nil {
		return err
	}
	defer closeKernel()
	policies, err := loadInactive(paths, o.dataplane.PolicyOptions(kernel, permissions(o.allowed, o.socket)), env)
	defer closePolicies(policies)
	if err != nil {
		return err
	}
	have, err := kernel.Table()
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	p := preview{have: have, sysctls: hostcheck.ReadSysctls(kernel), marks: o.marks, probe: o.probe, paths: paths}
	var daemonErr error
	if o.dataplane == daemon.Kernel { // each process has its own simulation
		daemonErr = p.askDaemon(ctx, o.socket)
	}
	err = p.print(ctx, policies, env)
	if daemonErr != nil {
		fmt.Fprintln(env.Err, withoutDaemonText(daemonErr))
	}
	return err
}

// withoutDaemonText says what a plan lacks because the daemon could not be queried. It is normal that none is running
// yet, so that is only a note.
func withoutDaemonText(err error) string {
	const lack = "this plan ignores drains and removed virtual servers"
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return "note: no daemon found, so " + lack
	}
	return fmt.Sprintf("warning: %s: %v", lack, err)
}

// askDaemon reads the state of the daemon that listens on a socket.
func (p *preview) askDaemon(ctx context.Context, socket string) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	client, err := newClient(socket)
	if err != nil {
		return err
	}
	status, err := client.Status(ctx)
	if err != nil {
		return err
	}
	p.vips, p.knowsVIPs = status.VIPs, true
	p.running, err = control.RunningOf(status)
	return err
}

// preview calculates the changes of policies.
type preview struct {
	have    ipvs.Table // the current IPVS table
	sysctls hostcheck.Sysctls
	marks   datapath.FWMarkRange
	probe   bool
	paths   []string
	running control.Running

	vips      []vrrp.Status // of the daemon
	knowsVIPs bool
}

// print prints the steps of all policies in the order of the daemon: first their check paths, and
// last the services that it removes because they are no longer declared.
func (p preview) print(ctx context.Context, policies []*reload.Policy, env Env) error {
	configs := configsOf(policies)
	for _, policy := range policies {
		printPolicyHints(env.Err, policy)
	}
	all := datapath.PreviewPaths(p.have, p.marks, configs...)
	var failed []error
	previewer := control.Previewer{Sysctls: p.sysctls, Probe: p.probe, Probed: func(v *model.ServiceView) {
		if !printProbes(env.Err, v) {
			failed = append(failed, fmt.Errorf("%s: virtual server %s: the plan is incomplete, because a source failed or a check could not run", v.Policy, v.Name))
		}
	}}
	previewer.Running = p.running
	previewer.Noted = func(note string) { fmt.Fprintln(env.Err, terminal.Line(note)) }
	for _, c := range configs {
		c, refused := p.running.Refused(c, p.have)
		for _, key := range refused {
			fmt.Fprintf(env.Out, "= %v is left unchanged: it exists in the kernel, LuaVS does not manage it, and it is declared with existing = \"refuse\"\n", key)
		}
		steps, err := previewer.Preview(ctx, c, p.have)
		all = append(all, steps...)
		failed = append(failed, err)
	}
	isReplaced := func(policy string) bool { return p.replaces(policy, configs) }
	all = append(all, previewer.Gone(p.have, isReplaced, configs...)...)
	lines := plan.StepLines(all)
	if p.knowsVIPs {
		lines = append(lines, vipChanges(p.vips, isReplaced, configs)...)
	}
	for _, line := range lines {
		fmt.Fprintln(env.Out, line)
	}
	err := errors.Join(failed...)
	if len(lines) == 0 && err == nil {
		fmt.Fprintln(env.Out, "nothing to change")
	}
	hasVIPs := slices.ContainsFunc(configs, func(c config.Config) bool { return len(c.VIPs) > 0 })
	if hasVIPs && !p.knowsVIPs {
		fmt.Fprintln(env.Err, "note: VIPs are not compared, because that needs the running daemon")
	}
	return err
}

// replaces reports whether configs would replace a policy of the daemon: one of them has the same file
// name, in whatever directory, or the arguments name the directory of the policy.
func (p preview) replaces(policy string, configs []config.Config) bool {
	return slices.ContainsFunc(configs, func(c config.Config) bool { return filepath.Base(c.Name) == filepath.Base(policy) }) ||
		slices.ContainsFunc(p.paths, func(path string) bool { return samePath(path, filepath.Dir(policy)) })
}

func samePath(a, b string) bool {
	absolute, err := filepath.Abs(a)
	isSameAbsolute := err == nil && absolute == filepath.Clean(b)
	return filepath.Clean(a) == filepath.Clean(b) || isSameAbsolute
}

// printProbes prints what each source and check of a virtual server returned. It reports whether the plan
// can be trusted: each source has a list, and each check could run.
func printProbes(w io.Writer, v *model.ServiceView) (complete bool) {
	complete = true
	for _, s := range v.Sources {
		servers := textfmt.Count(s.Servers, "server")
		switch {
		case s.Problem == "":
			fmt.Fprintf(w, "%s: %s: %s\n", v.Name, s.Name, servers)
		case s.Complete:
			fmt.Fprintf(w, "%s: %s: %s, with a warning: %s\n", v.Name, s.Name, servers, s.Problem)
		default:
			fmt.Fprintf(w, "%s: %s: failed: %s\n", v.Name, s.Name, s.Problem)
			complete = false
		}
	}
	for _, s := range v.Servers {
		for _, c := range s.Checks {
			fmt.Fprintf(w, "%s: %s: %s: %s\n", v.Name, s.Name, c.Label, resultText(c.Last))
			complete = complete && c.Last.Cause != check.Local && c.Last.Cause != check.Script
		}
	}
	return complete
}

// resultText returns a result in words, such as "fail after 3ms: connection refused".
func resultText(r check.Result) string {
	text := fmt.Sprintf("%v after %v", r.Outcome, r.Took.Round(100*time.Microsecond))
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	if advice := r.Advice.String(); advice != "" {
		text += " (" + advice + ")"
	}
	return text
}

// A plannedVIP is one address, or an election without addresses.
type plannedVIP struct {
	address string // such as "10.0.0.1/32 on eth0"; may be empty
	id      uint8  // zero for an announce
	of      string // such as "vrrp web"; a new name changes nothing
}

func plannedVIPs(of string, id uint8, addresses []vrrp.Address) (all []plannedVIP) {
	if len(addresses) == 0 {
		return []plannedVIP{{id: id, of: of}}
	}
	for _, a := range addresses {
		all = append(all, plannedVIP{address: a.String(), id: id, of: of})
	}
	return all
}

func (v plannedVIP) isSame(o plannedVIP) bool { return v.address == o.address && v.id == o.id }

func (v plannedVIP) String() string {
	switch {
	case v.id == 0:
		return fmt.Sprintf("%s: VIP %s", v.of, v.address)
	case v.address == "":
		return fmt.Sprintf("%s: id %d", v.of, v.id)
	}
	return fmt.Sprintf("%s: VIP %s, id %d", v.of, v.address, v.id)
}

// vipChanges returns a line for each VIP that configs would add to a daemon, and for each that would go with the policies
// that they replace.
func vipChanges(running []vrrp.Status, isReplaced func(policy string) bool, configs []config.Config) (lines []string) {
	var have, replaced, want []plannedVIP
	for _, s := range running {
		vips := plannedVIPs(s.String(), s.ID, s.Addresses)
		have = append(have, vips...)
		if isReplaced(s.Policy) {
			replaced = append(replaced, vips...)
		}
	}
	for _, c := range configs {
		for _, s := range c.VIPs {
			want = append(want, plannedVIPs(s.String(), s.ID, s.Addresses)...)
		}
	}
	for _, v := range want {
		if !slices.ContainsFunc(have, v.isSame) {
			lines = append(lines, "+ "+v.String())
		}
	}
	for _, v := range replaced {
		if !slices.ContainsFunc(want, v.isSame) {
			lines = append(lines, "- "+v.String())
		}
	}
	return lines
}

// defaultOutage is how much time luavs plan --down simulates.
const defaultOutage = 5 * time.Minute

func (o *planOptions) addDown(servers string) error {
	o.outage.Down = append(o.outage.Down, strings.Split(servers, ",")...)
	return nil
}

// setOutageTime accepts a date with a time, or a time of day, which means its next occurrence.
func (o *planOptions) setOutageTime(text string) error {
	now := time.Now()
	at, err := simulate.ParseTime(now.Format(time.DateOnly+" ")+text, time.Local)
	if err != nil {
		at, err = simulate.ParseTime(text, time.Local)
	} else if at.Before(now) {
		at = at.AddDate(0, 0, 1)
	}
	o.outage.At = at
	return err
}

// simulateOutage prints what policies would do in an outage.
func (o *planOptions) simulateOutage(paths []string, env Env) error {
	outage := o.outage
	outage.Allow = permissions(o.allowed, o.socket)
	outage.At = cmp.Or(outage.At, time.Now().Round(0))
	outage.For = cmp.Or(outage.For, defaultOutage)
	policies, err := loadInactive(paths, daemon.Memory.PolicyOptions(ipvs.NewMemory(), outage.Allow), env)
	closePolicies(policies)
	if err != nil {
		return err
	}
	for _, p := range policies {
		outage.Policies = append(outage.Policies, p.Config().Name)
	}
	return outage.Play(env.Out)
}
