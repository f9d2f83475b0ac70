package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/simulate"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/reload"
)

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
	defer tuneCollector()()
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
