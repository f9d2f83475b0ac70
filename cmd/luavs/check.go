package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"luavs/engine"
	"luavs/engine/hint"
	"luavs/engine/outlook"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
	"luavs/luaapi"
	"luavs/luaapi/reload"
)

// checkPolicies loads policies without activating them, and prints their mistakes.
func checkPolicies(cmd command, args []string, s stdio) error {
	f := newFlags(cmd, s.out)
	dataplane, allowed, readShare := f.dataplane(), f.allow(), f.share()
	paths, err := f.pathsLikeDaemon(args)
	if err != nil {
		return err
	}
	spec, err := readShare()
	if err != nil {
		return err
	}
	if *dataplane == "kernel" { // it is not asked
		*dataplane = "memory"
	}
	kernel, closeKernel, err := openDataplane(*dataplane, proxy.Options{})
	if err != nil {
		return err
	}
	defer closeKernel()
	policies, err := loadInactive(paths, luaapi.Options{Kernel: kernel, Allow: permissions(allowed), Share: spec}, s)
	defer closePolicies(policies)
	if err != nil {
		return err
	}
	for _, p := range policies {
		c := p.Config()
		fmt.Fprintf(s.out, "%s: ok, %s, %s\n", c.Name, count(len(c.Services), "virtual server"), count(countServers(c), "real server"))
		for _, vip := range c.VIPs {
			fmt.Fprintf(s.out, "%s: %v has %v\n", c.Name, vip, vip.Addresses)
		}
		if c.Share != nil {
			fmt.Fprintf(s.out, "%s: all policies share through %s\n", c.Name, strings.Join(c.Share.Endpoints, ", "))
		}
		printHints(s.out, c, hint.ReadLocal())
	}
	return nil
}

// hintsOf returns the hints for a virtual server.
func hintsOf(s engine.Service, sysctls hint.Sysctls) []string {
	var servers []ipvs.Destination
	for _, srv := range s.Servers {
		servers = append(servers, srv.Destination)
	}
	return append(sysctls.Of(s.Spec), hint.OfServers(s.Spec, append(servers, s.Adds...))...)
}

// maxHints is how many hints are printed for a policy.
const maxHints = 20

// printHints says once per policy which clients get no service, or lose it when a server leaves, and what
// to do.
func printHints(w io.Writer, c engine.Config, sysctls hint.Sysctls) {
	var texts []string
	services := map[string][]string{}
	for _, s := range c.Services {
		for _, text := range hintsOf(s, sysctls) {
			if services[text] == nil {
				texts = append(texts, text)
			}
			services[text] = append(services[text], s.Name)
		}
	}
	for _, text := range texts[:min(len(texts), maxHints)] {
		of := services[text]
		if fmt.Fprintf(w, "%s: HINT %s", c.Name, of[0]); len(of) > 1 {
			fmt.Fprintf(w, " and %d more", len(of)-1)
		}
		fmt.Fprintf(w, ": %s\n", text)
	}
	if len(texts) > maxHints {
		fmt.Fprintf(w, "%s: %s\n", c.Name, count(len(texts)-maxHints, "more hint"))
	}
}

// loadInactive loads policies that will not be activated, and prints their mistakes.
func loadInactive(paths []string, o luaapi.Options, s stdio) ([]*reload.Policy, error) {
	o.Log = slog.New(slog.NewTextHandler(s.err, nil))
	policies, err := reload.Load(context.Background(), paths, o)
	var configs []engine.Config
	for _, p := range policies {
		configs = append(configs, p.Config())
	}
	if err := errors.Join(err, engine.Conflicts(configs...)); err != nil {
		return policies, printMistakes(err, s.err)
	}
	return policies, nil
}

func closePolicies(policies []*reload.Policy) {
	for _, p := range policies {
		p.Close(context.Background())
	}
}

// printMistakes prints the mistakes in err with their lines of code, and the other errors, and
// returns errReported. If err has no mistakes, it prints nothing and returns err.
func printMistakes(err error, w io.Writer) error {
	found := false
	for _, one := range split(err) {
		var m *luaapi.Mistakes
		if errors.As(one, &m) {
			found = true
			fmt.Fprintln(w, strings.TrimRight(m.Excerpts(), "\n"))
		}
	}
	if !found {
		return err
	}
	for _, one := range split(err) {
		var m *luaapi.Mistakes
		if !errors.As(one, &m) {
			fmt.Fprintln(w, "luavs:", one)
		}
	}
	return errReported
}

// split returns the errors that err joins.
func split(err error) []error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	var all []error
	for _, one := range joined.Unwrap() {
		all = append(all, split(one)...)
	}
	return all
}

func countServers(c engine.Config) (n int) {
	for _, s := range c.Services {
		n += len(s.Servers)
	}
	return n
}

func count(n int, word string) string { return outlook.Count(n, word) }
