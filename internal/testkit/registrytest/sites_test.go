package registrytest_test

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"luavs/engine/store"
	"luavs/internal/testkit/registrytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// runSites runs the example consul-sites without its check, which would connect to the listed addresses.
func (d *director) runSites(r *registrytest.Registry) {
	text, err := os.ReadFile("../../../examples/consul-sites/policy.lua")
	if err != nil {
		d.t.Fatal(err)
	}
	path := d.write("policy.lua", strings.NewReplacer(
		"http://127.0.0.1:8500", r.URL, "TOKEN_FILE = nil", fmt.Sprintf("TOKEN_FILE = %q", d.write("token", registrytest.Token)), "check.tcp {}", "nil",
	).Replace(string(text)))
	set := reload.New([]string{path}, d.engine, policy.Options{
		Log: d.log(), Kernel: d.kernel.Memory, Store: store.Volatile(), Allow: host.Permissions{Folders: []string{d.dir}},
	})
	var running sync.WaitGroup
	d.t.Cleanup(running.Wait)
	running.Go(func() { d.engine.Run(d.t.Context()) })
	if err := set.Start(d.t.Context()); err != nil {
		d.t.Fatal(err)
	}
	running.Go(func() { set.Run(d.t.Context()) })
}

// awaitSites waits until the kernel has these servers, and the log a text.
func (d *director) awaitSites(serving, logged string) {
	d.t.Helper()
	servertest.Await(d.t, func() error {
		got, log := d.serving(), d.logged.String()
		return servertest.Want(got == serving && strings.Contains(log, logged), "serving %q, want %q and %q in the log\n%s", got, serving, logged, log)
	})
}

func TestSitesFromConsul(t *testing.T) {
	registrytest.Each(t, registrytest.Consul, func(t *testing.T, r *registrytest.Registry) {
		site := func(service string, n byte, vip string) {
			s := server(n, registrytest.Passing)
			s.Tags = []string{"production", "vip=" + vip}
			r.Register(service, s)
		}
		site("shop", 1, "203.0.113.1:80")
		r.Register("private", server(9, registrytest.Passing))
		d := newDirector(t)
		d.runSites(r)
		d.awaitSites("1*1", "")

		site("stray", 2, "10.0.0.1:22")
		site("blog", 3, "203.0.113.3:80")
		d.awaitSites("1*1 3*1", "outside the networks")
		r.Deregister("blog", "web3")
		d.awaitSites("1*1", "")

		r.RefuseToken()
		d.awaitSites("1*1", `status 403" policy=`)
		r.RestartEmpty()
		d.awaitSites("1*1", "the value is empty")
		site("shop", 4, "203.0.113.1:80")
		d.awaitSites("4*1", "")
	})
}
