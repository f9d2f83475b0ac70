package cli

import (
	"context"
	"fmt"
	"slices"

	"luavs/cmd/luavs/await"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/status/summary"
)

func resumeCommand() command {
	o := newMarkOptions(request.DoResume)
	return command{
		name:     "resume",
		operands: someServers,
		summary:  "End the drain, maintenance or force of a server, or end a yield or a pause",
		example:  "luavs resume web1 --wait --timeout 2m",
		flags: o.flags(
			o.allFlag(),
			tagFlag(&o.tags),
			o.ownerFlag("end only the drain or maintenance with this `NAME`"),
			boolFlag("wait", &o.wait, "wait until the server has passed its health checks and is in rotation, even if it was resumed already"),
			o.timeoutFlag(),
		),
		run: o.resume,
	}
}

func (o *markOptions) resume(args []string, env Env) error {
	o.command.Repeat = o.waits()
	reply, err := o.sendFor(args, env)
	if err != nil {
		return err
	}
	if len(reply.Pauses) > 0 {
		printWarnings(env.Err, reply.Warning)
		printResumedPauses(o.textOut(env), reply.Pauses)
	}
	servers := reply.Servers
	if len(servers) == 0 && len(reply.Pauses) == 0 { // the name is that of a vrrp, an announce or a missing director
		client, err := newClient(o.socket)
		if err != nil {
			return err
		}
		v, err := client.View(context.Background(), summary.Query{})
		if _, isVIP := vrrp.Find(v.VIPs, o.command.Server); isVIP || err != nil { // the command has succeeded in any case
			fmt.Fprintln(o.textOut(env), o.command.Server, "no longer yields")
		} else {
			fmt.Fprintln(o.textOut(env), "the cluster no longer waits for", o.command.Server)
		}
		warnIfUnsaved(context.Background(), client, env.Err)
	}
	for i, s := range servers {
		// Servers from DNS can share a name, so the wait for an address must not follow that to another.
		if slices.ContainsFunc(args, history.Subject{Addr: s.Server}.IsServer) {
			servers[i].Name = s.Server
		}
	}
	return o.waitForAll(servers, env, await.InRotation, "is in rotation in")
}
