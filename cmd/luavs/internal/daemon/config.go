package daemon

import (
	"net/netip"
	"time"

	"luavs/cmd/luavs/internal/diagnosis"
	"luavs/engine"
	"luavs/engine/share"
	"luavs/ipvs/proxy"
	"luavs/luaapi"
)

// Config has the settings of the daemon. docs/reference/commands.md describes the flag of each.
type Config struct {
	// Version is the release, such as 0.2.0. Build is the version with its commit, for the log.
	Version, Build string

	// Policies has the paths of policy files, and of directories with such files.
	Policies []string

	// NoWatch stops the daemon from reloading a changed policy unless a reload is requested.
	NoWatch bool
	Allow   luaapi.Permissions

	Dataplane  Dataplane
	OpenKernel KernelOpener
	PathMarks  engine.Marks
	Resync     time.Duration
	OnExit     ExitAction

	// ProxyListen is the address on which the proxy listens. If it is zero, each virtual server uses its own address.
	ProxyListen   netip.Addr
	ProxyProtocol proxy.Header

	// StateDir is the directory for saved state. If it is empty, the kernel data plane uses DefaultStateDir, and the
	// others save nothing.
	StateDir string

	// Socket is the path of the admin socket. StatusGroup and ReportGroup name Unix groups that get a restricted socket
	// of their own.
	Socket, StatusGroup, ReportGroup string

	// MetricsAddr is the address that Prometheus scrapes. If it is empty, no port is opened.
	MetricsAddr string

	// ServerMetrics adds the traffic of each real server to the metrics.
	ServerMetrics bool

	Dashboard DashboardConfig
	API       APIConfig

	// Silenced names the hints that the diagnosis leaves out.
	Silenced []diagnosis.Name

	// Director is the name of this director in a cluster.
	Director string

	// Share says how directors share their state. If it is nil, the policies may declare that.
	Share *share.Spec

	Log LogConfig
}
