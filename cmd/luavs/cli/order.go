package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control"
	"luavs/engine/model"
	"luavs/engine/status"
)

// requestTimeout is how long a command waits for the daemon to apply a change.
const requestTimeout = time.Minute

// orderOptions are the options of the commands that change a real server.
type orderOptions struct {
	socket string
	order  control.Order
	asJSON bool
	lasts  time.Duration
}

func newOrder(verb string) *orderOptions { return &orderOptions{order: control.Order{Do: verb}} }

// flags returns the flags that all of those commands have, followed by others.
func (o *orderOptions) flags(others ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		listenFlag(&o.socket),
		stringFlag("service", &o.order.Service, "act only in this `SERVICE`, such as 10.0.0.1:80 or its name (default: all that have the server)"),
		whyFlag(&o.order.Why),
		boolFlag("json", &o.asJSON, "print the servers as JSON, and whether the command changed anything"),
	}, others...)
}

func (o *orderOptions) allFlag() cli.Flag {
	return boolFlag("all", &o.order.All, "act on all servers that a name or an IP matches; only weight and remove require it")
}

func (o *orderOptions) forFlag(usage string) cli.Flag {
	return durationFlag("for", &o.lasts, positiveDuration, usage)
}

// expiryText says when a command that is given now expires. It is empty without --for, and for a force, whose
// end is a part of the server's reason.
func (o *orderOptions) expiryText(now time.Time) string {
	if o.lasts == 0 || o.order.Do == control.DoForce {
		return ""
	}
	return "; this " + o.order.Do + " lasts until " + now.Add(o.lasts).Format(time.DateTime)
}

func whyFlag(reason *string) cli.Flag {
	return optionalStringFlag("why", reason, "`REASON` to show in the status and the event history")
}

// send sends the order for a server, and prints each server that it has changed.
func (o *orderOptions) send(server string, env Env, describe func(control.Ordered) string) (api.OrderReply, error) {
	o.order.Server = server
	if o.lasts > 0 {
		o.order.For = o.lasts.String()
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	client, err := newClient(o.socket)
	if err != nil {
		return api.OrderReply{}, err
	}
	if o.asJSON {
		return sendForJSON(ctx, client, o.order, env.Out)
	}
	reply, err := client.Submit(ctx, o.order)
	var hints, warnings []string
	for _, server := range reply.Servers {
		fmt.Fprintln(env.Out, describe(server))
		hints = withNew(hints, server.Hint)
		for warning := range strings.SplitSeq(server.Warning, "\n") {
			warnings = withNew(warnings, warning)
		}
	}
	for _, hint := range hints {
		fmt.Fprintln(env.Out, "HINT", hint)
	}
	for _, warning := range warnings {
		fmt.Fprintln(env.Err, "warning:", warning)
	}
	return reply, err
}

// textOut returns where a command reports its progress to people. With --json, that must not mix with the result.
func (o *orderOptions) textOut(env Env) io.Writer {
	if o.asJSON {
		return env.Err
	}
	return env.Out
}

// withNew appends a text, unless it is empty or already there.
func withNew(all []string, text string) []string {
	if text == "" || slices.Contains(all, text) {
		return all
	}
	return append(all, text)
}

func describeState(o control.Ordered) string { return ordered(o, time.Now()) }

// orderedLabel names a server as the status does, and its virtual server.
func orderedLabel(o control.Ordered) string {
	return label(status.ServerStatus{Name: o.Name, Addr: o.Server}) + " in " + orderedService(o)
}

// orderedService names the virtual server or the monitor of a server.
func orderedService(o control.Ordered) string {
	if o.Monitor != "" {
		return "monitor " + terminal.Line(o.Monitor)
	}
	return o.Service
}

// ordered describes a server after an order.
func ordered(o control.Ordered, now time.Time) string {
	text := fmt.Sprintf("%s: %s", orderedLabel(o), o.State)
	if o.State == model.StateUnknown && o.Reason == "" {
		return text + ", its checks have to pass first"
	}
	if !o.State.IsTakenOut() {
		if o.Reason == "" {
			return text
		}
		return text + ", " + terminal.Line(o.Reason)
	}
	if o.CutOff > 0 {
		return text + cutOffText(o)
	}
	text += ", " + clientsText(o.Active, o.Sessions)
	if o.Active+o.Sessions > 0 && !o.Until.IsZero() {
		text += ", " + cutOff(o.Until, now)
	}
	return text
}

// cutOffText says how many connections a command has cut off, to follow its result. It is empty if there were none.
// The count is a limit: the proxy moves unused connections to another server, and IPVS also counts abandoned ones.
func cutOffText(o control.Ordered) string {
	if o.CutOff == 0 {
		return ""
	}
	return ", cut off up to " + count(int(o.CutOff), "active connection")
}

// clientsText counts what a drain waits for.
func clientsText(active, sessions uint32) string {
	text := count(int(active), "active connection")
	if sessions > 0 {
		text += ", " + count(int(sessions), "sticky client")
	}
	return text
}

// cutOff says when the remaining connections are cut off.
func cutOff(t, now time.Time) string {
	if !t.After(now) {
		return "cut off now"
	}
	return "cut off in " + since(now, t.Add(time.Second-1)) // whole seconds, rounded up
}
