package daemon

import (
	"net/netip"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/ipvs/proxy"
	"luavs/luaapi/bind/host"
)

// Config has the settings of the daemon. docs/reference/commands.md describes the flag of each.
type Config struct {
	// Version is the release, such as 0.2.0. Build is the version with its commit, for the log.
	Version, Build string

	// Policies has the paths of policy files, and of directories with such files.
	Policies []string

	// NoWatch stops the daemon from reloading a changed policy unless a reload is requested.
	NoWatch bool

	// Allow says which programs, files and other resources of the machine the policies may use.
	Allow host.Permissions

	// Dataplane selects what forwards the traffic.
	Dataplane Dataplane

	// OpenKernel opens IPVS if Dataplane is Kernel.
	OpenKernel KernelOpener

	// PathMarks is the range of firewall marks (fwmarks) that is reserved for data-path health checks.
	PathMarks datapath.FWMarkRange

	// Resync is the interval at which the daemon reads the IPVS table, and reverts changes made outside LuaVS.
	Resync time.Duration

	// OnExit says whether the virtual servers stay in the IPVS table when the daemon exits.
	OnExit ExitAction

	// ProxyListen is the address on which the proxy listens. If it is zero, each virtual server uses its own address.
	ProxyListen netip.Addr

	// ProxyVIPs lets vrrp and announce change the addresses of the machine although Dataplane is Proxy.
	ProxyVIPs bool

	// ProxyProtocol selects the PROXY protocol header, if any, that the proxy sends to real servers.
	ProxyProtocol proxy.Header

	// StateDir is the directory for saved state. If it is empty, the kernel's data plane uses DefaultStateDir, the
	// proxy uses ProxyStateDir, and that in memory saves nothing.
	StateDir string

	// Socket is the path of the admin socket. StatusGroup and ReportGroup name Unix groups that get a restricted socket
	// of their own.
	Socket, StatusGroup, ReportGroup string

	// MetricsAddr is the address that Prometheus scrapes. If it is empty, no port is opened.
	MetricsAddr string

	// ServerMetrics adds the traffic, the health checks and the downtime of each real server to the metrics.
	ServerMetrics bool

	Dashboard DashboardConfig
	API       APIConfig

	// Silenced names the findings that the diagnosis (the checks of luavs doctor) must not report.
	Silenced []doctor.Name

	// Director is the name of this director in a cluster.
	Director string

	// Share says how directors share their state. If it is nil, the policies may configure sharing.
	Share *cluster.Spec

	Log LogConfig
}

// changesMachine reports whether the daemon changes what all processes of the machine share: IPVS or the addresses.
// Any other daemon can be started for a trial, without privileges and alongside the one in production.
func (c Config) changesMachine() bool { return c.Dataplane == Kernel || c.ProxyVIPs }

// forwarder tells VRRP whether the traffic of the VIPs ends with the daemon.
func (c Config) forwarder() vrrp.Forwarder {
	if c.ProxyVIPs {
		return vrrp.DaemonForwards
	}
	return vrrp.KernelForwards
}

// DashboardConfig says where the daemon serves the dashboard.
type DashboardConfig struct {
	// Addr is the address to listen on. The zero value disables the dashboard.
	Addr netip.AddrPort

	// Names are the host names of reverse proxies in front of the dashboard.
	Names []string
}
