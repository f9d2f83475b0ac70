package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/await"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status/summary"
)

// luavs drain, maintenance and force set the administrative state of servers, selected by name or tag. luavs resume clears it.

// markOptions are the options of drain, maintenance, force and resume.
type markOptions struct {
	*commandOptions
	tags    map[string]string
	wait    bool
	timeout time.Duration

	waitCluster bool
}

func newMarkOptions(verb string) *markOptions {
	return &markOptions{commandOptions: newCommandOptions(verb)}
}

// tagFlag leaves tags nil unless it is given.
func tagFlag(tags *map[string]string) cli.Flag {
	return funcFlag("tag", "act on the servers that have this tag, given as `KEY=VALUE` (repeatable)", func(text string) error {
		key, value, found := strings.Cut(text, "=")
		if !found || key == "" {
			return errors.New("want KEY=VALUE, such as rack=a or canary=true")
		}
		if *tags == nil {
			*tags = map[string]string{}
		}
		if _, isRepeated := (*tags)[key]; isRepeated {
			return fmt.Errorf("%s is given twice, but a server must have all of the tags", key)
		}
		(*tags)[key] = value
		return nil
	})
}

func (o *markOptions) ownerFlag(usage string) cli.Flag {
	return stringFlag("owner", &o.command.Owner, usage)
}

func (o *markOptions) timeoutFlag() cli.Flag {
	return durationFlag("timeout", &o.timeout, positiveDuration, "fail after waiting for this `DURATION`; implies --wait (default: no limit)")
}

// sendFor sends the command for some servers, and prints the result and its warnings.
func (o *markOptions) sendFor(names []string, env Env) (api.CommandReply, error) {
	single := ""
	switch {
	case len(names) == 0 && o.tags == nil:
		return api.CommandReply{}, usagef("%s: no server given; usage: luavs %[1]s SERVER..., or luavs %[1]s --tag KEY=VALUE", o.command.Do)
	case len(names) == 1:
		single = names[0] // Only a single name can also stand for a VIP or a director.
	case len(names) > 0:
		o.command.Servers = names
	}
	o.command.Tags = o.tags
	return o.sendDespiteSuspects(single, env)
}

// sendDespiteSuspects sends the command. One that waits is repeated while keep forbids it only because of suspects, but
// for no longer than --timeout, or than one suspicion is worth waiting for.
func (o *markOptions) sendDespiteSuspects(server string, env Env) (api.CommandReply, error) {
	const pause = time.Second
	giveUpAt := time.Now().Add(min(model.LastingSuspicion, cmp.Or(o.timeout, model.LastingSuspicion)))
	for {
		now := time.Now()
		reply, err := o.send(server, env, func(s request.Result) string { return describeState(s) + o.expiryText(now) })
		mayRepeat := o.waits() && errors.Is(err, model.ErrKeepForNow) && now.Before(giveUpAt)
		if !mayRepeat {
			return reply, err
		}
		time.Sleep(pause)
	}
}

func drainCommand() command {
	o := newMarkOptions(request.DoDrain)
	return command{
		name:     "drain",
		operands: someServers,
		summary:  "Stop new connections to a server, and remove it when the open ones have closed",
		example:  "luavs drain web1 --deadline 5m --wait",
		flags:    o.drainFlags(),
		run:      o.drain,
	}
}

func (o *markOptions) drainFlags() []cli.Flag {
	return o.flags(
		o.allFlag(),
		tagFlag(&o.tags),
		o.ownerFlag("label the drain or maintenance with this `NAME`, so that luavs resume --owner ends only this one"),
		keepFlag(&o.command.Keep, "refuse if fewer than this `AMOUNT` of healthy servers would stay in rotation, such as 2 or 50% (default: the keep setting in the policy)"),
		o.forFlag("resume automatically after this `DURATION`, such as 2h"),
		o.deadlineFlag(),
		sessionsFlag(&o.command.Sessions),
		boolFlag("wait", &o.wait, "wait until the server is removed from the IPVS table"),
		o.waitClusterFlag(),
		o.timeoutFlag(),
	)
}

func (o *markOptions) waitClusterFlag() cli.Flag {
	return boolFlag("wait-cluster", &o.waitCluster, "like --wait, but fail if the state of a director is unknown")
}

func (o *markOptions) deadlineFlag() cli.Flag {
	return stringFlag("deadline", &o.command.Deadline, "cut off the remaining connections after this `DURATION`, such as 5m")
}

func sessionsFlag(sessions *bool) cli.Flag {
	return boolFlag("sessions", sessions, "also wait for sticky clients, until their persistence expires or the deadline passes")
}

// keepFlag accepts the values of [request.Command.Keep].
func keepFlag(keep *string, usage string) cli.Flag {
	return funcFlag("keep", usage, func(text string) error {
		*keep = text
		_, err := model.ParseReserve(text)
		return err
	})
}

func (o *markOptions) drain(args []string, env Env) error {
	reply, err := o.sendFor(args, env)
	if err != nil {
		return err
	}
	if o.waitCluster {
		return o.waitForAll(reply.Servers, env, await.RemovedEverywhere, "was removed on all directors from")
	}
	return o.waitForAll(reply.Servers, env, await.Removed, "was removed from")
}

func maintenanceCommand() command {
	o := newMarkOptions(request.DoMaintenance)
	return command{
		name:     "maintenance",
		operands: someServers,
		summary:  "Take a server out of rotation, and cut off its connections after the policy's drain time, if any",
		example:  `luavs maintenance web1 --deadline 0s --why "bad disk"`,
		flags:    o.drainFlags(),
		run:      o.drain,
	}
}

func forceCommand() command {
	o := newMarkOptions(request.DoForce)
	return command{
		name:     "force",
		operands: someServers,
		summary:  "Count a server as up for a while, whatever its health checks say",
		example:  `luavs force web1 --for 1h --why "only its health page is broken"`,
		flags: o.flags(
			tagFlag(&o.tags),
			o.forFlag("follow the health checks again after this `DURATION`, at most 24h (required)"),
		),
		run: o.force,
	}
}

func (o *markOptions) force(args []string, env Env) error {
	if o.lasts == 0 {
		return usagef("force: --for is required, as in luavs force web1 --for 1h")
	}
	_, err := o.sendFor(args, env)
	return err
}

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
