package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/user"
	"strings"
	"time"

	"golang.org/x/term"

	"luavs/cmd/luavs/top"
	"luavs/engine/admin"
	"luavs/engine/dashboard"
	"luavs/engine/state"
)

// showTop shows the daemon live in the terminal.
func showTop(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	socket, once := f.listen(), f.Bool("once", false, "print one screen without colours, as without a terminal")
	if err := f.noArgs(args); err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	if *once || !term.IsTerminal(int(os.Stdout.Fd())) {
		return top.Once(ctx, admin.NewClient(*socket), s.out)
	}
	return top.Run(ctx, admin.NewClient(*socket), os.Stdin, os.Stdout)
}

// dashboardKey prints the address of the dashboard with a new key, or lists or revokes keys.
func dashboardKey(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	var key admin.Key
	var r admin.KeyRequest
	socket, list := f.listen(), f.Bool("list", false, "list the keys")
	valid := f.span("for", 12*time.Hour, "the key ends after this `time`, such as 30d (default 12h)")
	f.StringVar(&key.Name, "as", "", "`name` to show with your orders; by default, your user")
	f.BoolVar(&key.SeeOnly, "see-only", false, "the key cannot change servers")
	f.StringVar(&r.Revoke, "revoke", "", "end all keys with this `name`")
	if err := f.noArgs(args); err != nil {
		return err
	}
	if me, err := user.Current(); err == nil {
		key.Name = cmp.Or(key.Name, os.Getenv("SUDO_USER"), me.Username)
	}
	if key.Until = time.Now().Add(*valid); !*list && r.Revoke == "" {
		r.New = &key
	}
	reply, err := admin.NewClient(*socket).Keys(context.Background(), r)
	if reply.URL != "" {
		fmt.Fprintln(s.out, reply.URL)
		return nil
	}
	for _, key := range reply.Keys {
		rights := map[bool]string{false: "may change servers", true: "may only look"}[key.SeeOnly]
		fmt.Fprintf(s.out, "%s %s until %s\n", key.Name, rights, key.Until.Local().Format(time.DateTime))
	}
	return err
}

// A dashboardPort is where the daemon serves the dashboard.
type dashboardPort struct {
	addr     netip.AddrPort // zero: nowhere
	names    []string
	listener net.Listener
	keys     *admin.Keys // nil without a listener
}

// dashboard adds --dashboard and --dashboard-name.
func (f *flags) dashboard() *dashboardPort {
	d := &dashboardPort{}
	f.Func("dashboard", "`address` on loopback to serve the dashboard on, such as 127.0.0.1:9755, or none", func(text string) error {
		d.addr, _ = netip.ParseAddrPort(strings.Replace(text, "localhost:", "127.0.0.1:", 1))
		if text != "none" && !d.addr.Addr().IsLoopback() {
			return errors.New("want an address on loopback such as 127.0.0.1:9755; from another machine, use ssh -L 9755:127.0.0.1:9755 DIRECTOR")
		}
		return nil
	})
	f.Func("dashboard-name", "host `name` of a proxy in front of the dashboard; may be repeated", func(name string) error {
		d.names = append(d.names, strings.ToLower(name))
		return nil
	})
	return d
}

// open opens the port. A director must start even if that is taken.
func (d *dashboardPort) open(store *state.Store, log *slog.Logger) {
	if !d.addr.IsValid() {
		return
	}
	l, err := net.Listen("tcp", d.addr.String())
	if err != nil {
		log.Warn("cannot serve the dashboard; running without it", "err", err)
		return
	}
	d.listener, d.keys = l, admin.NewKeys("http://"+l.Addr().String()+"/", store.Records("dashboard"))
}

func (d *dashboardPort) serve(ctx context.Context, of *admin.Server) error {
	if d.listener == nil {
		return nil
	}
	return (&dashboard.Server{View: of.View, Order: of.Order, Keys: d.keys, Names: d.names}).Serve(ctx, d.listener)
}
