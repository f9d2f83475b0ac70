package main

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"luavs/engine"
	"luavs/engine/sorrypage"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
	"luavs/luaapi"
)

// dataplane adds --dataplane.
func (f *flags) dataplane() *string {
	return f.String("dataplane", "kernel", "`where` to manage services: kernel, proxy (this process forwards the traffic itself), or memory (only the kernel is simulated: checks and programs really run)")
}

// proxyListen adds --proxy-listen.
func (f *flags) proxyListen() *netip.Addr {
	ip := &netip.Addr{}
	f.TextVar(ip, "proxy-listen", netip.Addr{}, "`IP` at which --dataplane proxy serves all virtual servers, such as 0.0.0.0 in a container (default: their own, or one of the loopback interface)")
	return ip
}

// pathMarks adds --path-marks.
func (f *flags) pathMarks() *engine.Marks {
	marks := engine.PathMarks
	f.TextVar(&marks, "path-marks", engine.PathMarks, "`range` of firewall marks for checks with via = \"service\"; LuaVS owns every service with such a mark")
	return &marks
}

// resyncFlag is the value of --resync.
type resyncFlag struct{ every time.Duration }

// resync adds --resync.
func (f *flags) resync() *resyncFlag {
	r := &resyncFlag{engine.ResyncEvery}
	f.Var(r, "resync", "`interval` between reads of the IPVS table, 1s to 1m; each read undoes changes made outside LuaVS")
	return r
}

// String implements [flag.Value].
func (r *resyncFlag) String() string { return r.every.String() }

// Set implements [flag.Value].
func (r *resyncFlag) Set(text string) error {
	every, err := time.ParseDuration(text)
	if err != nil || every < time.Second || every > time.Minute {
		return errors.New("want 1s to 1m")
	}
	r.every = every
	return nil
}

// claimDataplane claims the kernel if --dataplane selects it. It returns an error if another luavs
// manages the same services.
func claimDataplane(name string, marks engine.Marks, log *slog.Logger) (release func(), err error) {
	if name != "kernel" {
		return func() {}, nil
	}
	c, err := claimKernel(marks, log)
	if err != nil {
		return nil, err
	}
	return c.release, nil
}

// proxyProtocol adds --proxy-protocol.
func (f *flags) proxyProtocol() *proxy.Header {
	h := proxy.NoHeader
	f.TextVar(&h, "proxy-protocol", proxy.NoHeader, "`version` of the PROXY protocol by which --dataplane proxy tells servers the address of each client: v1, v2 or none")
	return &h
}

// proxyOptions returns the options of --dataplane proxy for the daemon.
func proxyOptions(listenAt netip.Addr, header proxy.Header, log *slog.Logger) proxy.Options {
	return proxy.Options{
		ListenAt: listenAt, Header: header,
		Plain:    func(of ipvs.ServiceKey, d netip.AddrPort) bool { return d == sorrypage.Destination(of).Addr },
		OnListen: func(service ipvs.ServiceKey, at netip.AddrPort) { log.Info("serving", "service", service, "at", at) },
	}
}

// openDataplane opens the kernel, a proxy with the options, or a simulation. A kernel without IPVS is an
// error, not a reason to use one of the others.
func openDataplane(name string, o proxy.Options) (luaapi.Kernel, func() error, error) {
	switch name {
	case "kernel":
		return openKernel()
	case "proxy":
		p, err := proxy.New(o)
		if err != nil {
			return nil, nil, err
		}
		return p, p.Close, nil
	case "memory":
		return ipvs.NewMemory(), func() error { return nil }, nil
	}
	return nil, nil, usageError{fmt.Sprintf("--dataplane: %q is not kernel, proxy or memory", name)}
}

// openKernel opens the IPVS of this network namespace.
var openKernel = func() (luaapi.Kernel, func() error, error) {
	c, err := ipvs.Dial()
	if err != nil {
		return nil, nil, err
	}
	return c, c.Close, nil
}
