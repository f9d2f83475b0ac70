package cli

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/daemon"
	"luavs/internal/textfmt"
	"luavs/ipvs/plan"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/halib"
)

var resyncRange = durationRange{time.Second, time.Minute, "1s to 1m"}

type runOptions struct {
	config  daemon.Config
	share   []string
	watch   bool
	allowed host.Permissions
}

func runCommand() command {
	o := &runOptions{config: daemon.Config{Resync: plan.ResyncEvery, ProxyProtocol: proxy.NoHeader}}
	c := &o.config
	return command{
		name:      "run",
		operands:  policyPaths,
		summary:   "Run the daemon with the policies in files or directories",
		example:   "luavs run --metrics 127.0.0.1:9754 /etc/luavs",
		rawOutput: true,
		flags: append([]cli.Flag{
			dataplaneFlag(&c.Dataplane),
			socketFlag(&c.Socket, "`PATH` of the daemon's admin socket"),
			optionalStringFlag("state", &c.StateDir, "`DIR` for state that survives a restart, or none (default: "+daemon.DefaultStateDir+", "+daemon.ProxyStateDir+" with --dataplane proxy, or none with --dataplane memory)"),
			choiceFlag("on-exit", &c.OnExit, "`ACTION` on exit: keep the IPVS table so that traffic continues, or flush the services of LuaVS", daemon.Keep, daemon.Flush),
			&cli.BoolFlag{Name: "watch", Value: true, Destination: &o.watch, Usage: "reload policies when their files change, which is the default; with --watch=false, only luavs reload and SIGHUP do"},
			durationFlag("resync", &c.Resync, resyncRange, "`INTERVAL` between reads of the IPVS table, 1s to 1m; each read reverts changes made outside LuaVS"),
			pathMarksFlag(&c.PathMarks),
			silenceFlag(&c.Silenced),
			choiceFlag("log-format", &c.Log.Format, "log `FORMAT`: text, json, or short for a terminal", daemon.LogText, daemon.LogJSON, daemon.LogShort),
			funcFlag("log-level", "lowest `LEVEL` to log: debug (every health check), info, warn or error (default: info)", o.setLogLevel),
			optionalStringFlag("metrics", &c.MetricsAddr, "serve /metrics for Prometheus on this `ADDRESS`, such as 127.0.0.1:9754"),
			boolFlag("metrics-servers", &c.ServerMetrics, "add the traffic, failed checks, check duration and downtime of each real server to the metrics"),
			funcFlag("dashboard", "serve the dashboard on this loopback `ADDRESS`, such as 127.0.0.1:9755, or none", o.setDashboard),
			funcFlag("dashboard-name", "host `NAME` of a reverse proxy in front of the dashboard (repeatable)", o.addDashboardName),
			funcFlag("api", "serve the HTTP API to holders of keys on this `ADDRESS`, such as 127.0.0.1:9756; TLS is required except on loopback", o.setAPI),
			optionalStringFlag("api-certificate", &c.API.Certificate, "PEM `FILE` with the TLS certificate of the API, optionally followed by its CA chain"),
			optionalStringFlag("api-key", &c.API.Key, "PEM `FILE` with the private key of that certificate (default: the key in --api-certificate)"),
			optionalStringFlag("status-group", &c.StatusGroup, "`GROUP` that may read the status and the metrics, and nothing else"),
			optionalStringFlag("report-group", &c.ReportGroup, "`GROUP` that may report the health of servers, and nothing else"),
			textFlag("proxy-listen", &c.ProxyListen, "with --dataplane proxy: listen on this `IP`, such as 0.0.0.0 in a container (default: each VIP, or a loopback address)"),
			boolFlag("proxy-vips", &c.ProxyVIPs, "with --dataplane proxy: let vrrp and announce move VIPs, which is otherwise only simulated"),
			textFlag("proxy-protocol", &c.ProxyProtocol, "with --dataplane proxy: PROXY protocol `VERSION` to send to servers, unless a virtual server sets proxy_protocol: v1, v2 or none"),
			shareFlag(&o.share),
			funcFlag("director", "`NAME` of this director in a cluster (default: the host name)", o.setDirector),
		}, allowFlagsWith(&o.allowed, acceptAbsent)...),
		run: o.run,
	}
}

func (o *runOptions) run(paths []string, env Env) error {
	if err := o.config.API.Validate(); err != nil {
		return usagef("run: %v", err)
	}
	if o.config.ProxyVIPs && o.config.Dataplane != daemon.Proxy {
		return usagef("run: --proxy-vips needs --dataplane proxy; with IPVS, vrrp and announce move VIPs without it")
	}
	// Settings that come with an error lack only a credential file, which the daemon reports as a problem.
	spec, err := halib.ReadShareFlags(o.share)
	if err != nil && spec == nil {
		return err
	}
	hostname, _ := os.Hostname()
	c := o.config
	c.Version = env.Version
	c.Build = versionText(env.Version)
	c.Policies = paths
	c.NoWatch = !o.watch
	c.Socket = cmp.Or(c.Socket, defaultSocket)
	c.Allow = permissions(o.allowed, c.Socket)
	c.OpenKernel = env.OpenKernel
	c.Director = cmp.Or(c.Director, hostname, "director")
	c.Share = spec
	c.Log.Output = env.Err
	ctx, stop := untilSignal()
	defer stop()
	return daemon.Run(ctx, c)
}

func (o *runOptions) setLogLevel(text string) error {
	if err := o.config.Log.Level.UnmarshalText([]byte(text)); err != nil {
		return errors.New("want debug, info, warn or error")
	}
	return nil
}

func (o *runOptions) setDashboard(text string) error {
	addr, _ := netip.ParseAddrPort(strings.Replace(text, "localhost:", "127.0.0.1:", 1))
	if text != "none" && !addr.Addr().IsLoopback() {
		return errors.New("want a loopback address such as 127.0.0.1:9755; from another machine, use ssh -L 9755:127.0.0.1:9755 DIRECTOR")
	}
	o.config.Dashboard.Addr = addr
	return nil
}

func (o *runOptions) setAPI(text string) error {
	ip, port, _ := net.SplitHostPort(text)
	switch ip {
	case "":
		ip = "0.0.0.0"
	case "localhost":
		ip = "127.0.0.1"
	}
	addr, err := netip.ParseAddrPort(net.JoinHostPort(ip, port))
	if err != nil {
		return errors.New("want an IP address and a port, such as 127.0.0.1:9756")
	}
	o.config.API.Addr = addr
	return nil
}

func (o *runOptions) addDashboardName(name string) error {
	o.config.Dashboard.Names = append(o.config.Dashboard.Names, strings.ToLower(name))
	return nil
}

func (o *runOptions) setDirector(name string) error {
	if name != textfmt.OneLine(name) || strings.ContainsAny(name, "/ ") {
		return errors.New("want one word without /")
	}
	o.config.Director = name
	return nil
}
