package daemon

import (
	"fmt"
	"log/slog"
	"net/netip"

	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/proxy"
	"luavs/ipvs/sorrypage"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A Dataplane is what forwards the traffic.
type Dataplane string

// These are the values of --dataplane.
const (
	// Kernel forwards traffic with IPVS.
	Kernel Dataplane = "kernel"

	// Proxy forwards traffic in this process.
	Proxy Dataplane = "proxy"

	// Memory forwards nothing, and only simulates the IPVS table.
	Memory Dataplane = "memory"
)

// A KernelOpener opens IPVS, and returns a function that closes it. Tests wrap [OpenKernel] to inject faults.
type KernelOpener func() (host.Kernel, func() error, error)

// OpenKernel opens the IPVS of this network namespace.
func OpenKernel() (host.Kernel, func() error, error) {
	c, err := ipvs.Dial()
	if err != nil {
		return nil, nil, err
	}
	return c, c.Close, nil
}

// Open opens the data plane, and returns a function that closes it. A kernel without IPVS is an error, not a
// reason to use one of the others.
func (d Dataplane) Open(openKernel KernelOpener, o proxy.Options) (host.Kernel, func() error, error) {
	switch d {
	case Kernel:
		return openKernel()
	case Proxy:
		p, err := proxy.New(o)
		if err != nil {
			return nil, nil, err
		}
		return p, p.Close, nil
	case Memory:
		return ipvs.NewMemory(), func() error { return nil }, nil
	}
	return nil, nil, fmt.Errorf("unknown data plane %q", d)
}

// PolicyOptions returns the options with which a policy may declare just what the data plane can forward. The kernel may
// be a simulation of it. [Memory] accepts what either of the others does, so it suits commands that do not know which
// will run the policy.
func (d Dataplane) PolicyOptions(kernel host.Kernel, allow host.Permissions) policy.Options {
	return policy.Options{Kernel: kernel, ForIPVS: d == Kernel, Allow: allow}
}

// AssumedSysctls returns the kernel settings that hints assume for a data plane that is not running. Advice on such
// settings is useful only if IPVS forwards the traffic.
func (d Dataplane) AssumedSysctls() hostcheck.Sysctls {
	switch d {
	case Proxy:
		return hostcheck.Sysctls{ExpireFlows: true, ExpireTemplates: true, Proxy: true}
	case Memory:
		return hostcheck.Sysctls{ExpireFlows: true}
	}
	return hostcheck.LocalSysctls()
}

// PrepareSimulation lets a simulated table run policies for the proxy too, and gives it the kernel setting that the
// package installs. Hints would otherwise advise a sysctl command, which cannot change that table.
func PrepareSimulation(kernel host.Kernel) error {
	memory, isSimulated := kernel.(*ipvs.Memory)
	if !isSimulated {
		return nil
	}
	memory.AllowMixedFamilies()
	return memory.SetSysctl("expire_nodest_conn", "1")
}

// proxyOptions returns the options of --dataplane proxy for the daemon.
func proxyOptions(c Config, log *slog.Logger) proxy.Options {
	return proxy.Options{
		ListenAt:   c.ProxyListen,
		NoStandIns: c.ProxyVIPs,
		Header:     c.ProxyProtocol,
		Log:        log,
		// The built-in sorry page expects plain HTTP, without a PROXY protocol header.
		Plain: func(service ipvs.ServiceKey, destination netip.AddrPort) bool {
			return destination == sorrypage.Destination(service).Addr
		},
		OnListen: func(service ipvs.ServiceKey, at netip.AddrPort) {
			attrs := []any{"service", service, "at", at}
			if at.Port() != service.Addr.Port() {
				attrs = append(attrs, "reason", "the declared port needs CAP_NET_BIND_SERVICE")
			}
			log.Info("serving", attrs...)
		},
	}
}
