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
	Version string // such as 0.2.0
	Build   string // the version with its commit, for the log

	Policies []string // files and directories
	NoWatch  bool     // only a requested reload reads them again
	Allow    luaapi.Permissions

	Dataplane     Dataplane
	OpenKernel    KernelOpener
	PathMarks     engine.Marks
	Resync        time.Duration
	OnExit        ExitAction
	ProxyListen   netip.Addr // zero: the address of each virtual server
	ProxyProtocol proxy.Header

	StateDir string // empty: DefaultStateDir with the kernel, and otherwise none

	Socket        string
	StatusGroup   string
	ReportGroup   string
	MetricsAddr   string // empty: no listener
	ServerMetrics bool
	Dashboard     DashboardConfig
	API           APIConfig

	Silenced []diagnosis.Name // hints

	Director string
	Share    *share.Spec // nil: as the policies declare

	Log LogConfig
}
