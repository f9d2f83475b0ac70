package cli

import (
	"context"
	"fmt"
	"slices"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/await"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// waits reports whether the command waits for its servers.
func (o *markOptions) waits() bool { return o.wait || o.waitCluster || o.timeout > 0 }

// waitForAll carries out --wait, and prints each server that is done. Its error has all the others.
func (o *markOptions) waitForAll(changed []request.Result, env Env, goal await.Goal, done string) error {
	if !o.waits() || len(changed) == 0 {
		return nil
	}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	if o.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, o.timeout)
		defer cancel()
	}
	complete := await.Reading.AddRemoved
	nameOf := func(s await.Server) string { return label(*s.ServerStatus) }
	switch o.command.Do {
	case request.DoResume:
		complete = await.FollowResumed(o.timeout > 0)
	case request.DoClose, request.DoReopen:
		complete = await.Reading.AddWholeService
		nameOf = func(s await.Server) string { return terminal.Line(s.Name) }
	}
	servers := await.KeysOf(changed)
	serviceLabels := map[string]string{}
	for _, s := range changed {
		serviceLabels[s.Service] = resultService(s)
	}
	printReached := func(s await.Server) {
		fmt.Fprintln(o.textOut(env), nameOf(s), done, serviceLabels[s.Service.Service])
	}
	wait := await.Wait{
		Read:    readerFor(client, changed, complete),
		Goal:    goal,
		Reached: printReached,
		Daemon: api.Reconnector{
			IsReady: func(ctx context.Context) bool { return areSettled(ctx, client, servers) },
			OnAway:  func() { fmt.Fprintln(env.Err, "waiting for the daemon") },
		},
	}
	return wait.For(ctx, servers).Of(servers)
}

// readerFor reads the virtual server of some servers, or all if they are in several.
func readerFor(client *api.Client, servers []request.Result, complete await.Completion) func(context.Context) (await.Reading, error) {
	q := summary.Query{Find: servers[0].Service, SkipsReasons: true}
	if slices.ContainsFunc(servers, func(r request.Result) bool { return r.Service != q.Find }) {
		q.Find = ""
	}
	return func(ctx context.Context) (await.Reading, error) {
		current, err := client.StatusOf(ctx, q)
		reading := await.NewReading(current)
		for _, s := range current.AllServices() {
			complete(reading, s, servers)
		}
		return reading, err
	}
}

// areSettled reports whether the daemon responds, and has made a decision for the virtual server of each server.
func areSettled(ctx context.Context, client *api.Client, servers []status.ServerKey) bool {
	current, err := client.Status(ctx)
	if err != nil {
		return false
	}
	settled := map[string]bool{}
	for _, s := range current.AllServices() {
		settled[s.Service] = s.Settled
	}
	return !slices.ContainsFunc(servers, func(k status.ServerKey) bool { return !settled[k.Service] })
}
