package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/outlook"
)

// pollEvery is how often --wait reads the status.
const pollEvery = 500 * time.Millisecond

// drainOrMaintain makes the daemon drain a server, or put it in maintenance.
func drainOrMaintain(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket, o := f.listen(), f.order()
	f.StringVar(&o.Deadline, "deadline", "", "`time` such as 5m after which remaining connections are cut off")
	wait := f.Bool("wait", false, "wait until the server is removed from the IPVS table")
	client, servers, err := f.send(socket, o, args, s.out)
	if err != nil || !*wait {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	for _, server := range servers {
		if err := waitRemoved(ctx, client, server); err != nil {
			return err
		}
		fmt.Fprintln(s.out, server.Server, "was removed from", server.Service)
	}
	return nil
}

// changeServer makes the daemon resume, add or remove a server, or set its weight.
func changeServer(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket, o := f.listen(), f.order()
	if o.Do == "add" {
		o.Weight = f.Int("weight", 1, "the `weight` of the server")
		f.StringVar(&o.Name, "name", "", "the `name` of the server")
	}
	_, _, err := f.send(socket, o, args, s.out)
	return err
}

// order adds the flags that all orders have in common.
func (f *flags) order() *engine.Order {
	o := &engine.Order{Do: f.command.name}
	f.StringVar(&o.Service, "service", "", "only in this `service`, such as 10.0.0.1:80 or its name; default: all that have the server")
	f.StringVar(&o.Why, "why", "", "`reason` to show in status and journal")
	if o.Do != "add" {
		f.BoolVar(&o.All, "all", false, "apply it to all servers that a name, or an address without a port, stands for")
	}
	return o
}

// send parses the arguments, sends the order, and prints the changed servers.
func (f *flags) send(socket *string, o *engine.Order, args []string, w io.Writer) (*admin.Client, []engine.Ordered, error) {
	words, err := f.parse(args)
	if err != nil {
		return nil, nil, err
	}
	if o.Do == "weight" && len(words) > 0 {
		n, err := strconv.Atoi(words[len(words)-1])
		if err != nil {
			return nil, nil, usageError{"weight: want a whole number behind the server; usage: luavs weight " + f.command.args}
		}
		o.Weight, words = &n, words[:len(words)-1]
	}
	if len(words) != 1 {
		return nil, nil, usageError{fmt.Sprintf("%s: no server given; usage: luavs %s %s", f.command.name, f.command.name, f.command.args)}
	}
	o.Server = words[0]
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client := admin.NewClient(*socket)
	servers, err := client.Order(ctx, *o)
	if err == nil && len(servers) == 0 {
		fmt.Fprintln(w, o.Server, "no longer yields")
	}
	var hints []string
	for _, server := range servers {
		switch o.Do {
		case "weight":
			fmt.Fprintf(w, "%s in %s: weight %d\n", server.Server, server.Service, *o.Weight)
		case "remove":
			fmt.Fprintf(w, "%s in %s: removed\n", server.Server, server.Service)
		default:
			fmt.Fprintln(w, ordered(server, time.Now()))
		}
		if server.Hint != "" && !slices.Contains(hints, server.Hint) {
			hints = append(hints, server.Hint)
		}
	}
	for _, hint := range hints {
		fmt.Fprintln(w, "HINT", hint)
	}
	return client, servers, err
}

// ordered describes a server after an order.
func ordered(o engine.Ordered, now time.Time) string {
	text := fmt.Sprintf("%s in %s: %s", o.Server, o.Service, o.State)
	if o.State != engine.StateDraining && o.State != engine.StateMaintenance {
		return text + ", " + safe(o.Reason)
	}
	text += fmt.Sprintf(", %d active connections", o.Active)
	if !o.Until.IsZero() {
		text += ", " + cutOff(o.Until, now)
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

// waitRemoved waits until a drained server is out of the IPVS table.
func waitRemoved(ctx context.Context, client *admin.Client, o engine.Ordered) error {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		status, err := client.StatusOf(ctx, outlook.Query{Find: o.Service})
		if err != nil {
			return err
		}
		removed, err := isRemoved(status, o)
		if removed || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return errors.New("stopped waiting; the removal continues")
		}
	}
}

// isRemoved reports whether a drained server is out of the IPVS table. It returns an error if the server
// is no longer drained or in maintenance.
func isRemoved(status engine.Status, o engine.Ordered) (bool, error) {
	for _, p := range status.Policies {
		for _, s := range p.Services {
			for _, srv := range s.Servers {
				if s.Service == o.Service && srv.Addr == o.Server && srv.Mark != nil {
					return !srv.Mark.Out.IsZero(), nil
				}
			}
		}
	}
	return false, fmt.Errorf("%s in %s: it was resumed, or removed from the policy", o.Server, o.Service)
}
