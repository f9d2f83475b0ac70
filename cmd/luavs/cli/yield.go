package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

const (
	defaultYieldTimeout = 5 * time.Second
	yieldPollEvery      = 100 * time.Millisecond
	maxDrainsListed     = 10
)

type yieldOptions struct {
	socket  string
	why     string
	timeout time.Duration
}

func yieldCommand() command {
	o := &yieldOptions{timeout: defaultYieldTimeout}
	return command{
		name:     "yield",
		operands: operands{syntax: "NAME", min: 1, max: 1, noun: "vrrp or announce"},
		summary:  "Move the VIPs of a vrrp or an announce to another director",
		example:  `luavs yield public --why "kernel upgrade"`,
		flags: []cli.Flag{
			listenFlag(&o.socket),
			whyFlag(&o.why),
			durationFlag("timeout", &o.timeout, anyDuration, "`DURATION` to wait for another director to take over"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *yieldOptions) run(client *api.Client, args []string, env Env) error {
	ctx := context.Background()
	warnOfNextMaster(ctx, client, env.Err)
	deadline := time.Now().Add(o.timeout)
	if _, err := client.Command(ctx, request.Command{Do: request.DoYield, Server: args[0], Why: o.why}); err != nil {
		return err
	}
	warnIfUnsaved(ctx, client, env.Err)
	return api.PollUntil(ctx, yieldPollEvery, func() (bool, error) {
		v, err := client.View(ctx, summary.Query{Limit: 1})
		if err != nil {
			return false, err
		}
		vip, _ := vrrp.Find(v.VIPs, args[0])
		if vip.State == vrrp.Backup && !vip.Uncertain {
			w := pageWithoutDomain(env.Out)
			w.learnNames(v.Summary)
			fmt.Fprintln(w.unwrapped(), terminal.Line(w.peers.In(summary.VIPText(vip, v.Now))))
			return true, nil
		}
		if time.Now().After(deadline) {
			return false, fmt.Errorf("yield: no director has taken over %v within %v; this director keeps the VIPs until another is eligible; to cancel the yield, run luavs resume %s", vip, o.timeout, vip.Name)
		}
		return false, nil
	})
}

// warnIfUnsaved warns if a restart would undo the command that was just given to a vrrp or an announce. The reply to
// that has no server to carry a warning.
func warnIfUnsaved(ctx context.Context, client *api.Client, w io.Writer) {
	current, err := client.StatusOf(ctx, summary.Query{NoServices: true})
	if err != nil {
		return // the command has worked even if the status does not
	}
	if slices.ContainsFunc(current.Open, func(p problem.Problem) bool { return p.Name == problem.CommandUnsaved }) {
		fmt.Fprintln(w, "warning: the command is in effect but not saved, so a restart would undo it; see luavs status")
	}
}

// warnOfNextMaster says what the clients would lose in a failover.
func warnOfNextMaster(ctx context.Context, client *api.Client, w io.Writer) {
	current, err := client.StatusOf(ctx, summary.Query{Brief: true})
	if err != nil {
		return // a yield must work even if the status does not
	}
	warnOfDifferences(current, w)
	warnOfLocalDrains(current, w)
}

// warnOfDifferences names the virtual servers that the next master would not serve.
func warnOfDifferences(current status.Status, w io.Writer) {
	warnOfLosses(summary.FailoverLosses(current.Share), w)
}

// warnOfLosses takes texts such as "lb2 lacks db".
func warnOfLosses(losses []string, w io.Writer) {
	for _, loss := range losses {
		fmt.Fprintf(w, "warning: %s; those clients are not served while it is master\n", terminal.Line(loss))
	}
}

// warnOfLocalDrains names the servers that the next master may send clients to, although they are out of rotation here.
func warnOfLocalDrains(current status.Status, w io.Writer) {
	isSetByCommand := func(m model.AdminState) bool { return !m.Owner.IsDerived() }
	var servers []string
	for _, s := range current.AllServices() {
		for _, srv := range s.Servers {
			isCommanded := slices.ContainsFunc(srv.AdminStates(), isSetByCommand)
			if isShared := srv.ClusterDrain != nil && len(srv.ClusterDrain.Unknown) == 0; isCommanded && !isShared {
				servers = append(servers, srv.Name+" in "+s.Name)
			}
		}
	}
	if len(servers) > 0 {
		fmt.Fprintf(w, "warning: the other director may not know that these servers are drained or in maintenance: %s; give it the same commands\n",
			terminal.Line(textfmt.ShortList(servers, maxDrainsListed, ", ")))
	}
}
