package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/journal"
	"luavs/engine/metrics"
	"luavs/engine/outlook"
	"luavs/engine/vrrp"
)

// workerCommand is for the daemon alone, and so not in the help.
const workerCommand = "vrrp-worker"

// vrrpWorker returns [vrrp.Options.Worker]. Only the data plane kernel changes the machine.
func vrrpWorker(dataplane string) func() *exec.Cmd {
	if dataplane != "kernel" {
		return nil
	}
	return func() *exec.Cmd {
		return &exec.Cmd{Path: "/proc/self/exe", Args: []string{"luavs", workerCommand}, Stderr: os.Stderr, SysProcAttr: &syscall.SysProcAttr{AmbientCaps: capabilities()}}
	}
}

func runVRRPWorker(s stdio) int {
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP) // the daemon says when it ends
	if vrrp.Work(s.in, s.out) != nil {
		return exitFailed
	}
	return exitOK
}

// order carries out an order to a vrrp or an announce, and passes others to the engine. Only those return
// servers.
func (p *process) order(ctx context.Context, o engine.Order) ([]engine.Ordered, error) {
	all := p.vips.Status()
	vip, isVIP := vrrp.Find(all, o.Server)
	switch {
	case o.Do == "yield":
		return nil, p.vips.Yield(o.Server, vrrp.Yield{Since: time.Now(), By: o.By, Why: checks.OneLine(o.Why)})
	case o.Do == "resume" && o.Service == "" && !vip.Yield.Since.IsZero():
		p.engine.Journal().Add(vip.Policy, journal.Subject{Service: vip.Name, Name: vip.String()}, "resume", checks.OneLine(o.Why), o.By)
		return nil, p.vips.Yield(o.Server, vrrp.Yield{})
	}
	servers, err := p.engine.Order(ctx, o)
	if err != nil && isVIP && o.Do == "resume" {
		return nil, fmt.Errorf("%w; %v has not yielded", err, vip)
	}
	hint := ""
	if shared := p.group.IsDeclared(); shared && !p.group.Orders.Sync(ctx) {
		hint = "etcd cannot be used: other directors learn of this when it is back"
	} else if !shared && len(all) > 0 {
		hint = "other directors do not know of this: give them the same command"
	}
	for i := range servers {
		servers[i].Hint = strings.Trim(servers[i].Hint+"; "+hint, "; ")
	}
	return servers, err
}

// yield makes the daemon hand addresses over, and waits until it has.
func yield(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket, why := f.listen(), f.String("why", "", "`reason` to show in status and journal")
	timeout := f.Duration("timeout", 5*time.Second, "`time` to wait for another director")
	words, err := f.parse(args)
	if err != nil {
		return err
	}
	if len(words) != 1 {
		return usageError{"yield: want the name of one vrrp or announce; usage: luavs yield " + cmd.args}
	}
	ctx, client, end := context.Background(), admin.NewClient(*socket), time.Now().Add(*timeout)
	if _, err := client.Order(ctx, engine.Order{Do: "yield", Server: words[0], Why: *why}); err != nil {
		return err
	}
	for tick := time.Tick(pollEvery / 5); ; <-tick {
		v, err := client.View(ctx, outlook.Query{Limit: 1})
		if err != nil {
			return err
		}
		if vip, _ := vrrp.Find(v.VIPs, words[0]); vip.State == vrrp.Backup && !vip.Uncertain {
			fmt.Fprintln(s.out, safe(outlook.VIPText(vip, v.Now)))
			return nil
		} else if time.Now().After(end) {
			return fmt.Errorf("yield: no director has taken over %v within %v; this one serves until one is fit, or until luavs resume %s", vip, *timeout, vip.Name)
		}
	}
}

// askFit says, also by the exit code, whether the director should get clients.
func askFit(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket := f.listen()
	words, err := f.parse(args)
	if err != nil {
		return err
	}
	q := outlook.Query{Find: strings.Join(words, " "), Limit: 1000}
	v, err := admin.NewClient(*socket).View(context.Background(), q)
	if err != nil {
		return err
	}
	why, known := v.WhyUnfit(q.Find)
	switch {
	case !known:
		return usageError{fmt.Sprintf("fit: there is no vrrp, announce or virtual server %q; luavs status lists them", q.Find)}
	case why != "":
		fmt.Fprintln(s.out, "not fit:", safe(why))
		return errReported
	}
	fmt.Fprintln(s.out, "fit")
	return nil
}

func printVIPs(w io.Writer, all []vrrp.Status, now time.Time) {
	for _, vip := range all {
		fmt.Fprintln(w, safe(outlook.VIPText(vip, now)))
		for _, a := range vip.Addresses {
			fmt.Fprintln(w, " ", safe(a.String()))
		}
		for _, problem := range outlook.VIPProblems(vip) {
			fmt.Fprintln(w, "  PROBLEM", safe(problem))
		}
		fmt.Fprintln(w)
	}
}

func vipMetrics(all []vrrp.Status) []metrics.Family {
	families := []metrics.Family{
		{Name: "luavs_vip_master", Help: "Whether the director has the addresses of a vrrp or an announce.", Kind: metrics.Gauge},
		{Name: "luavs_vip_fit", Help: "Whether the director is fit for them.", Kind: metrics.Gauge},
		{Name: "luavs_vip_peer", Help: "Whether another director is known for them.", Kind: metrics.Gauge},
		{Name: "luavs_vip_moves_total", Help: "Times that the director took them or gave them up.", Kind: metrics.Counter},
	}
	for _, vip := range all {
		for i, value := range []float64{boolValue(vip.State == vrrp.Master), boolValue(vip.Fit), boolValue(vip.Peer.IsValid()), float64(vip.Moves)} {
			families[i].Add(value, "name", vip.Name)
		}
	}
	return families
}
