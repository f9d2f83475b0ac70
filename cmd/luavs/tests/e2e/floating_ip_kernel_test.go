//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

const floatingIPPage = "how-to/floating-ip.md"

// A floatingIP is two machines with nginx and examples/floating-ip.
type floatingIP struct {
	*pair
	nginx map[*director]*exec.Cmd
}

func newFloatingIP(t *testing.T) *floatingIP {
	f := &floatingIP{pair: newPair(t, "10.0.0.1"), nginx: map[*director]*exec.Cmd{}}
	f.lab.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: f.dialFrom("client")}}
	policy := recipeOfExample(t, "floating-ip").with(t, "notify.slack", "-- notify.slack")
	f.policy("policy.lua", f.withSecret(string(policy)))
	for _, d := range f.lb {
		f.startService(d)
	}
	return f
}

// startService starts nginx on a machine.
func (f *floatingIP) startService(d *director) {
	cmd := f.startNginx(d.name)
	f.nginx[d] = cmd
	f.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
}

// awaitServedBy waits until only one machine has the VIP, and its nginx responds to the client.
func (f *floatingIP) awaitServedBy(d *director) {
	f.t.Helper()
	servertest.Await(f.t, func() error {
		name, err := f.askAt(proxyPairAddr)
		return servertest.Want(name == d.name, "the client gets %q (error: %v), want %s", name, err, d.name)
	})
	f.awaitMaster()
}

func TestKernelFloatingIPFollowsNginx(t *testing.T) {
	const ready = "is ready to take over"
	f := newFloatingIP(t)
	first, second := f.lb[0], f.lb[1]
	first.boot()
	f.awaitServedBy(first)
	second.boot()
	first.luavs.awaitScreen(first.name, floatingIPPage, "status")

	f.nginx[first].Process.Kill()
	f.awaitServedBy(second)
	f.startService(first)
	second.says(ready, "status")
	f.awaitAdverts(takeOverAdverts)
	if first.holds() {
		t.Error("the VIP has moved back after the repair")
	}

	// A stopped nginx still has its process and accepts connections, so only a request shows that it hangs.
	f.nginx[second].Process.Signal(syscall.SIGSTOP)
	f.awaitServedBy(first)

	f.nginx[first].Process.Kill()
	first.says("CRITICAL", "status", "--nagios")
	if !first.holds() {
		t.Error("the master has released the VIP, although no other machine can serve")
	}
	f.nginx[second].Process.Signal(syscall.SIGCONT)
	f.awaitServedBy(second)
}

// The steps are those of the how-to. keepalived's default prefix length differs from the example's.
func TestKernelFloatingIPReplacesKeepalivedWithoutAFailedRequest(t *testing.T) {
	f := newFloatingIP(t)
	master, backup := f.lb[0], f.lb[1]
	for i, d := range f.lb {
		d.conf = fmt.Sprintf("vrrp_instance web {\ninterface eth0\nvirtual_router_id 51\npriority %d\nvirtual_ipaddress { 10.0.0.1 }\n}\n", 101-i)
		d.startKeepalived()
		f.awaitServedBy(master)
	}
	gaps := &responseGaps{last: time.Now()}
	ctx, stop := context.WithCancel(t.Context())
	var client sync.WaitGroup
	defer client.Wait()
	defer stop()
	client.Go(func() { gaps.sendRequests(ctx, f.lab) })

	backup.signal(syscall.SIGTERM)
	master.signal(syscall.SIGSTOP)
	master.signal(syscall.SIGKILL)
	master.startLuaVS()
	master.says("vrrp web, master", "status", "--all")
	backup.startLuaVS()
	master.says("is ready to take over", "status")
	master.says("vrrp web, backup", "yield", "web")
	f.awaitServedBy(backup)

	stop()
	client.Wait()
	if gaps.failures > 0 {
		t.Errorf("%d requests failed", gaps.failures)
	}
	if addresses := f.sh("ip -n %s address", master.name); strings.Contains(addresses, "10.0.0.1/") {
		t.Errorf("keepalived's address is left on the old master:\n%s", addresses)
	}
}
