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
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// requestTimeout is how long a command waits for the daemon to apply a change.
const requestTimeout = time.Minute

// commandOptions are the options of the commands that change a real server.
type commandOptions struct {
	socket  string
	command request.Command
	asJSON  bool
	lasts   time.Duration
}

func newCommandOptions(verb string) *commandOptions {
	return &commandOptions{command: request.Command{Do: verb}}
}

// flags returns the flags that all of those commands have, followed by others.
func (o *commandOptions) flags(others ...cli.Flag) []cli.Flag {
	return append([]cli.Flag{
		listenFlag(&o.socket),
		stringFlag("service", &o.command.Service, "act only in this `SERVICE`, such as 10.0.0.1:80 or its name (default: all that have the server)"),
		whyFlag(&o.command.Why),
		boolFlag("json", &o.asJSON, "print the servers as JSON, and whether the command changed anything"),
	}, others...)
}

func (o *commandOptions) allFlag() cli.Flag {
	return boolFlag("all", &o.command.All, "act on all servers that a name or an IP matches; only weight and remove require it")
}

func (o *commandOptions) forFlag(usage string) cli.Flag {
	return durationFlag("for", &o.lasts, positiveDuration, usage)
}

// expiryText says when a command that is given now expires. It is empty without --for, and for a force, whose
// end is a part of the server's reason.
func (o *commandOptions) expiryText(now time.Time) string {
	if o.lasts == 0 || o.command.Do == request.DoForce {
		return ""
	}
	return "; this " + o.command.Do + " lasts until " + now.Add(o.lasts).Format(time.DateTime)
}

func whyFlag(reason *string) cli.Flag {
	return optionalStringFlag("why", reason, "`REASON` to show in the status and the event history")
}

// send sends the command for a server, and prints each server that it has changed.
func (o *commandOptions) send(server string, env Env, describe func(request.Result) string) (api.CommandReply, error) {
	o.command.Server = server
	if o.lasts > 0 {
		o.command.For = o.lasts.String()
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	client, err := newClient(o.socket)
	if err != nil {
		return api.CommandReply{}, err
	}
	if o.asJSON {
		return sendForJSON(ctx, client, o.command, env.Out)
	}
	reply, err := client.Submit(ctx, o.command)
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
func (o *commandOptions) textOut(env Env) io.Writer {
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

func describeState(r request.Result) string { return describeResult(r, time.Now()) }

// resultLabel names a server as the status does, and its virtual server.
func resultLabel(r request.Result) string {
	return label(status.ServerStatus{Name: r.Name, Addr: r.Server}) + " in " + resultService(r)
}

// resultService names the virtual server or the monitor of a server.
func resultService(r request.Result) string {
	if r.Monitor != "" {
		return "monitor " + terminal.Line(r.Monitor)
	}
	return r.Service
}

// describeResult describes a server after a command.
func describeResult(r request.Result, now time.Time) string {
	text := fmt.Sprintf("%s: %s", resultLabel(r), r.State)
	if r.State == model.StateUnknown && r.Reason == "" {
		return text + ", its checks have to pass first"
	}
	if !r.State.IsTakenOut() {
		if r.Reason == "" {
			return text
		}
		return text + ", " + terminal.Line(r.Reason)
	}
	if r.CutOff > 0 {
		return text + cutOffText(r)
	}
	text += ", " + clientsText(r.Active, r.Sessions)
	if r.Active+r.Sessions > 0 && !r.Until.IsZero() {
		text += ", " + cutOff(r.Until, now)
	}
	return text
}

// cutOffText says how many connections a command has cut off, to follow its result. It is empty if there were none.
// The count is a limit: the proxy moves unused connections to another server, and IPVS also counts abandoned ones.
func cutOffText(r request.Result) string {
	if r.CutOff == 0 {
		return ""
	}
	return ", cut off up to " + textfmt.Count(int(r.CutOff), "active connection")
}

// clientsText counts what a drain waits for.
func clientsText(active, sessions uint32) string {
	text := textfmt.Count(int(active), "active connection")
	if sessions > 0 {
		text += ", " + textfmt.Count(int(sessions), "sticky client")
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
