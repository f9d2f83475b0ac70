package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/engine/alert/notify"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

type notifyOptions struct {
	test    bool
	socket  string
	allowed host.Permissions
}

func notifyCommand() command {
	o := &notifyOptions{}
	return command{
		name:       "notify",
		operands:   operands{syntax: "--test PATH...", min: 1, max: unlimited, noun: "policy"},
		summary:    "Send a test message through each notifier of policies",
		example:    "luavs notify --test /etc/luavs",
		likeDaemon: true,
		flags: append([]cli.Flag{
			boolFlag("test", &o.test, "confirm that real messages are sent"),
			listenFlag(&o.socket),
		}, allowFlags(&o.allowed)...),
		run: o.run,
	}
}

func (o *notifyOptions) run(paths []string, env Env) error {
	if !o.test {
		return usagef("notify: this sends real messages; confirm with --test")
	}
	policies, err := loadInactive(paths, daemon.Memory.PolicyOptions(ipvs.NewMemory(), permissions(o.allowed, o.socket)), env)
	defer closePolicies(policies)
	if err != nil {
		return err
	}
	var results []error
	for _, p := range policies {
		for _, n := range p.Notifiers() {
			err := n.Test(context.Background())
			switch {
			case errors.Is(err, notify.ErrSkipped):
				fmt.Fprintf(env.Out, "%v: %v\n", n, err)
				err = nil
			case err != nil:
				err = fmt.Errorf("%v: %w", n, err)
			default:
				fmt.Fprintf(env.Out, "%v: sent\n", n)
				o.tellDaemon(n.ID())
			}
			results = append(results, err)
		}
	}
	if len(results) == 0 {
		return errors.New(`notify: no policy declares a notifier; add a line such as notify.mail { to = "ops@example.org" }`)
	}
	return errors.Join(results...)
}

// tellDaemon ends the problem that the daemon may have with a notifier. It ignores errors, because a test
// needs no daemon, and often comes before the daemon has the policy.
func (o *notifyOptions) tellDaemon(id string) {
	client, err := newClient(o.socket)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), noteTimeout)
	defer cancel()
	client.NoteNotifierTest(ctx, id)
}
