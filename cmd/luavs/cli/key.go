package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
)

const defaultAPIKeyLifetime = 90 * 24 * time.Hour

type keyOptions struct {
	socket      string
	role        api.Role
	services    []string
	networks    []netip.Prefix
	lifetime    time.Duration
	createFlags []cli.Flag
}

func keyCommand() command {
	o := &keyOptions{lifetime: defaultAPIKeyLifetime}
	lifetime := durationFlag("for", &o.lifetime, positiveDuration, "the key expires after this `DURATION`")
	lifetime.DefaultText = "90d"
	o.createFlags = []cli.Flag{
		choiceFlag("role", &o.role, "`ROLE` of the key: read, report (also report health) or operate (also change servers and close sites)",
			api.RoleRead, api.RoleReport, api.RoleOperate),
		listFlag("service", &o.services, "limit the key to this `SERVICE`, the name or address of a virtual server"),
		funcFlag("add", "let the key add servers in this `NETWORK`, and remove added ones (repeatable)", o.addNetwork),
		lifetime,
	}
	return command{
		name:     "key",
		operands: operands{syntax: "create NAME | list | revoke NAME", min: 1, max: 2, noun: "action"},
		summary:  "Create, list or revoke keys for the API",
		example:  "luavs key create deploy --role operate --service web",
		flags:    append([]cli.Flag{listenFlag(&o.socket)}, o.createFlags...),
		run:      o.run,
	}
}

func (o *keyOptions) addNetwork(text string) error {
	network, err := netip.ParsePrefix(text)
	if err != nil {
		return errors.New("want a network such as 192.168.0.0/24")
	}
	o.networks = append(o.networks, network.Masked())
	return nil
}

func (o *keyOptions) run(args []string, env Env) error {
	request, err := o.request(args)
	if err != nil {
		return err
	}
	client, err := newClient(o.socket)
	if err != nil {
		return err
	}
	reply, err := client.Keys(context.Background(), request)
	switch {
	case err != nil:
		return err
	case request.New != nil:
		fmt.Fprintln(env.Out, reply.Secret)
	case request.Revoke != "":
		fmt.Fprintln(env.Out, "revoked", request.Revoke)
	default:
		printKeys(env.Out, reply.Keys)
	}
	return nil
}

func (o *keyOptions) request(args []string) (api.KeyRequest, error) {
	hasName := len(args) == 2
	switch action := args[0]; {
	case action == "create" && hasName:
		return api.KeyRequest{New: o.newKey(args[1])}, nil
	case action != "create" && slices.ContainsFunc(o.createFlags, cli.Flag.IsSet):
		return api.KeyRequest{}, usagef("key: only create takes --role, --service, --add and --for")
	case action == "revoke" && hasName:
		return api.KeyRequest{Revoke: args[1]}, nil
	case action == "list" && len(args) == 1:
		return api.KeyRequest{}, nil
	}
	return api.KeyRequest{}, usagef("key: want create NAME, list or revoke NAME")
}

func (o *keyOptions) newKey(name string) *api.Key {
	key := &api.Key{Name: name, Role: o.role, Until: time.Now().Add(o.lifetime)}
	if o.services != nil {
		key.Services = &o.services
	}
	if o.networks != nil {
		key.Networks = &o.networks
	}
	return key
}

func printKeys(w io.Writer, keys []api.Key) {
	for _, key := range keys {
		fmt.Fprintf(w, "%s %s until %s\n", key.Name, terminal.Line(key.Permissions()), key.Until.Local().Format(time.DateTime))
	}
}
